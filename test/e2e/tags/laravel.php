<?php
// One step (see run) of a tagged cache: laravel.php PORT STEP HALF. Database 2.
//
// Debian has Laravel 8, so this sends the commands of Laravel 10 and later through phpredis. A tag is a sorted set
// of keys, whose scores are their expiry times.
[, $port, $step, $half] = $argv;
define('HALF', (int)$half);
$redis = new Redis();
must($redis->connect('127.0.0.1', (int)$port, 60, null, 0, 300) && $redis->select(2), 'connect');

function must(bool $holds, string $what): void
{
    if (!$holds)
        exit("failed: $what\n");
}

// The pipeline only saves time.
function put(Redis $redis, string $tag, array $keys, int $expires): void
{
    $pipeline = $redis->pipeline();
    foreach ($keys as $key)
        $pipeline->zAdd("tag:$tag:entries", $expires, $key)->setex($key, 3600, $key);
    must($pipeline->exec() === array_merge(...array_fill(0, count($keys), [1, true])), 'put');
}

function products(int $first, int $count): array
{
    return array_chunk(array_map(fn($number) => "product:$number", range($first, $first + $count - 1)), 1000);
}

function find(Redis $redis): void
{
    $found = 0;
    foreach (products(0, 2 * HALF) as $keys)
        $found += count(array_intersect_assoc($keys, $redis->mget($keys)));
    echo "found $found\n";
}

if ($step != 'check') {
    foreach (products($step == 'begin' ? 0 : HALF, HALF) as $keys)
        put($redis, 'products', $keys, time() + 3600);
    echo 'saved ', HALF, "\n";
}
if ($step == 'begin') {
    put($redis, 'pages', ['page'], -1);
    must($redis->zAdd('tag:products:entries', ['NX'], time() - 1, 'stale') === 1, 'add a stale entry');
    exit;
}
if ($step == 'finish') {
    find($redis);
    echo 'pruned ', $redis->zRemRangeByScore('tag:products:entries', '0', (string)time()), "\n";
    [$cursor, $deleted] = [null, 0];
    do {
        must(is_array($entries = $redis->zScan('tag:products:entries', $cursor, '*', 1000)), 'ZSCAN');
        $deleted += $entries ? $redis->del(array_keys($entries)) : 0;
    } while ($cursor != 0);
    must($redis->del('tag:products:entries') === 1, 'delete the tag');
    echo "flushed $deleted\n";
}
must($redis->zCard('tag:products:entries') === 0, 'the tag is empty');
find($redis);
must($redis->get('page') === 'page' && $redis->zScore('tag:pages:entries', 'page') === -1.0, 'the other tag');
echo "other tag kept\n";
