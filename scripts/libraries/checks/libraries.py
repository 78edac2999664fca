"""Python libraries on the Redis port whose address is the argument. Prints the version of each one that works."""

import sys
from importlib.metadata import version

import celery
import flask
import flask_limiter
import redis
from django.conf import settings
from django.core.cache import caches

URL = sys.argv[1]


def passed(*packages):
    print("ok", ", ".join(f"{name} {version(name)}" for name in packages))


kv = redis.Redis.from_url(URL)
with kv.lock("python", timeout=600) as lock:
    assert not kv.lock("python").acquire(blocking=False)
    assert lock.extend(60)
    assert lock.reacquire()
assert not kv.exists("python")
passed("redis")

BACKENDS = {"django": "django.core.cache.backends.redis.RedisCache", "django-redis": "django_redis.cache.RedisCache"}
settings.configure(CACHES={name: {"BACKEND": backend, "LOCATION": f"{URL}/1"} for name, backend in BACKENDS.items()})
for name in BACKENDS:
    cache = caches[name]
    assert cache.add("hits", 1)
    assert not cache.add("hits", 9)
    assert cache.incr("hits", 5) == 6
    cache.set_many({"a": [1], "b": 2})
    assert cache.get_many(["a", "b"]) == {"a": [1], "b": 2}
    cache.clear()
    assert cache.get("hits") is None
    passed(name)

app = flask.Flask("shop")
limiter = flask_limiter.Limiter(lambda: "ada", app=app, storage_uri=URL)
app.route("/")(limiter.limit("2 per hour")(lambda: "ok"))
assert [app.test_client().get("/").status_code for _ in range(3)] == [200, 200, 429]
passed("flask-limiter", "limits")

tasks = celery.Celery(broker="memory://", backend=URL)
tasks.backend.mark_as_done("job", 42)
assert tasks.AsyncResult("job").get(timeout=60) == 42
passed("celery")
