<?php
// PHP libraries on the Redis port whose address is the argument.

use Illuminate\Cache\RedisStore as LaravelStore;
use Illuminate\Cache\Repository;
use Illuminate\Redis\RedisManager;
use Symfony\Component\Cache\Adapter\RedisTagAwareAdapter;
use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

foreach (['Illuminate/Cache', 'Illuminate/Redis', 'Symfony/Component/Cache', 'Symfony/Component/Lock'] as $library) {
    require_once "$library/autoload.php";
}
['host' => $host, 'port' => $port] = parse_url($argv[1]);

session_start(['save_handler' => 'redis', 'save_path' => "tcp://$host:$port"]);
$_SESSION['user'] = 'ada';
session_write_close();
$_SESSION = [];
session_start();
assert($_SESSION['user'] === 'ada');
assert(session_destroy());
echo 'ok sessions of phpredis ', phpversion('redis'), "\n";

$redis = RedisTagAwareAdapter::createConnection($argv[1]);
$cache = new RedisTagAwareAdapter($redis, 'symfony');
assert($cache->save($cache->getItem('home')->set('hello')->tag('news')));
assert($cache->getItem('home')->get() === 'hello');
assert($cache->invalidateTags(['news']));
assert(!$cache->hasItem('home'));
$locks = new LockFactory(new RedisStore($redis));
$lock = $locks->createLock('report');
assert($lock->acquire());
assert(!$locks->createLock('report')->acquire());
$lock->refresh();
$lock->release();
assert($locks->createLock('report')->acquire());
echo "ok cache and locks of Symfony\n";

$manager = new RedisManager(null, 'phpredis', ['default' => ['host' => $host, 'port' => $port]]);
$cache = new Repository(new LaravelStore($manager, 'laravel'));
assert($cache->add('once', 1, 600));
assert(!$cache->add('once', 2, 600));
$cache->tags('news')->put('home', 'hello', 600);
assert($cache->tags('news')->get('home') === 'hello');
$cache->tags('news')->flush();
assert($cache->tags('news')->get('home') === null);
$lock = $cache->lock('report', 600);
assert($lock->get());
assert(!$cache->lock('report', 600)->get());
assert($lock->release());
echo "ok cache and locks of Laravel\n";
