<?php
// One step (see run) of Symfony's tag adapter, Lock and Semaphore: symfony.php PORT STEP HALF. Database 1.
require_once 'Symfony/Component/Cache/autoload.php';
require_once 'Symfony/Component/Lock/autoload.php';
require_once 'Symfony/Component/Semaphore/autoload.php';

use Symfony\Component\Cache\Adapter\{RedisAdapter, RedisTagAwareAdapter};
use Symfony\Component\Lock\{Key, LockFactory, Store\RedisStore};
use Symfony\Component\Semaphore;

[, $port, $step, $half] = $argv;
define('HALF', (int)$half);
set_error_handler(fn($level, $text) => throw new ErrorException($text), E_WARNING | E_NOTICE | E_USER_WARNING);
$redis = RedisAdapter::createConnection("redis://127.0.0.1:$port/1", ['read_timeout' => 300]);
$cache = new RedisTagAwareAdapter($redis, 'shop', 3600);
$locks = new LockFactory(new RedisStore($redis));

function must(bool $holds, string $what): void
{
    if (!$holds)
        exit("failed: $what\n");
}

function save(RedisTagAwareAdapter $cache, int $first): void
{
    foreach (array_chunk(range($first, $first + HALF - 1), 1000) as $numbers) {
        foreach ($cache->getItems(array_map(fn($number) => "product$number", $numbers)) as $name => $item)
            must($cache->saveDeferred($item->set($name)->tag('products')), 'saveDeferred');
        must($cache->commit(), 'commit');
    }
    echo 'saved ', HALF, "\n";
}

function find(RedisTagAwareAdapter $cache): void
{
    $found = 0;
    foreach (array_chunk(range(0, 2 * HALF - 1), 1000) as $numbers)
        foreach ($cache->getItems(array_map(fn($number) => "product$number", $numbers)) as $name => $item)
            $found += $item->get() === $name;
    echo "found $found\n";
}

// The same owner in each step.
function lock_of(LockFactory $locks, string $name, string $owner)
{
    $key = new Key($name);
    $key->setState(RedisStore::class, $owner);
    return $locks->createLockFromKey($key, 3600, false);
}

$semaphores = new Semaphore\SemaphoreFactory(new Semaphore\Store\RedisStore($redis));
$holders = array_map(fn() => $semaphores->createSemaphore("exports $step", 2), [1, 2, 3]);
must(array_map(fn($holder) => $holder->acquire(), $holders) == [true, true, false], 'two places of a semaphore');
$holders[0]->release();
must($holders[2]->acquire(), 'a released place of a semaphore');

if ($step == 'begin') {
    save($cache, 0);
    must($cache->save($cache->getItem('page')->set('home')->tag('pages')), 'save');
    must(lock_of($locks, 'invoice', 'ann')->acquire() && !lock_of($locks, 'invoice', 'bob')->acquire(), 'acquire');
    echo "locked\n";
    must(lock_of($locks, 'report', 'ann')->acquireRead() && lock_of($locks, 'report', 'bob')->acquireRead(), 'share');
    echo "shared\n";
    exit;
}
if ($step == 'finish') {
    save($cache, HALF);
    find($cache);
    [$ann, $bob] = [lock_of($locks, 'invoice', 'ann'), lock_of($locks, 'invoice', 'bob')];
    must($ann->isAcquired() && !$bob->acquire() && !lock_of($locks, 'report', 'eve')->acquire(), 'keep the locks');
    $ann->refresh();
    $ann->release();
    must(!$ann->isAcquired() && $bob->acquire(), 'pass the lock on');
    echo "still locked\n";
    must($cache->invalidateTags(['products']), 'invalidateTags');
    echo "invalidated\n";
}
must(lock_of($locks, 'invoice', 'bob')->isAcquired() && !lock_of($locks, 'invoice', 'ann')->acquire(), 'new owner');
find($cache);
must($cache->getItem('page')->get() === 'home', 'getItem');
echo "other tag kept\n";
