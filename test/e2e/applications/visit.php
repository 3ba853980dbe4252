<?php
// One visit (see run): visit.php PORT NUMBER. Databases 7 to 11.
require 'Illuminate/autoload.php';
require_once 'Symfony/Component/Cache/autoload.php';

use Illuminate\{Cache, Session};
use Symfony\Component\Cache\Adapter\{RedisAdapter, RedisTagAwareAdapter};
use Symfony\Component\HttpFoundation\Session\Storage\Handler\RedisSessionHandler;

[$port, $visit] = [(int)$argv[1], (int)$argv[2]];
set_error_handler(fn($level, $text) => throw new ErrorException($text), E_WARNING | E_NOTICE);
ob_start(); // sessions send headers

function count_visit(string $name): void
{
    if (file_exists($name))
        session_id(file_get_contents($name));
    session_start();
    $_SESSION[$name] = ($_SESSION[$name] ?? 0) + 1;
    file_put_contents($name, session_id());
    echo "$name logs in: $_SESSION[$name]\n";
    session_write_close();
}

ini_set('session.save_handler', 'redis');
ini_set('session.save_path', "tcp://127.0.0.1:$port?database=7");
ini_set('redis.session.locking_enabled', '1');
count_visit('PHP with locking');

$connect = fn($db) => RedisAdapter::createConnection("redis://127.0.0.1:$port/$db");
session_set_save_handler(new RedisSessionHandler($connect(7)));
count_visit('Symfony');
$pages = new RedisAdapter($connect(8), 'pages', 3600);
$tagged = new RedisTagAwareAdapter($connect(9), 'tagged', 3600);
if ($visit == 4) {
    $pages->clear();
    $tagged->invalidateTags(['shop']) or exit(1);
}
echo 'Symfony caches: ', $pages->get('page', fn() => $visit), "\n";
echo 'Symfony with tags caches: ', $tagged->get('page', fn($item) => $item->tag('shop') ? $visit : 0), "\n";

$at = ['host' => '127.0.0.1', 'port' => $port];
$redis = new Illuminate\Redis\RedisManager(null, 'phpredis',
    ['default' => $at + ['database' => 10], 'cache' => $at + ['database' => 11]]);
$kept = new Cache\Repository(new Cache\RedisStore($redis));
$pages = new Cache\Repository(new Cache\RedisStore($redis, 'shop', 'cache'));
if ($visit == 4)
    $pages->flush();
$pages->putMany(['a' => 1, 'b' => 2], 60) or exit(1);
echo 'Laravel caches: ', $pages->lock('making', 60)->get(fn() => $pages->remember('page', 3600, fn() => $visit)), "\n";
echo 'Laravel limits: ', (new Cache\RateLimiter($kept))->attempt('ann', 3, fn() => true, 3600) ? "yes\n" : "no\n";
$session = new Session\Store('shop', new Session\CacheBasedSessionHandler($kept, 120), str_repeat('a', 40));
$session->start();
echo 'Laravel logs in: ', $session->increment('visits'), "\n";
$session->save();
