"""One visit (see run): visit.py PORT NUMBER. Databases 1 to 4."""
import sys
from pathlib import Path

import flask
import flask_caching
import flask_session  # type: ignore[import]
import limits
import redis  # type: ignore[import]
from beaker.cache import Cache  # type: ignore[import]
from django.conf import settings  # type: ignore[import]
from django.contrib.sessions.backends.cache import SessionStore  # type: ignore[import]
from django.core.cache import cache  # type: ignore[import]

URL, VISIT = f"redis://127.0.0.1:{sys.argv[1]}", int(sys.argv[2])


def cookie(name: str) -> str:
    return Path(name).read_text() if VISIT > 1 else ""


def with_django() -> None:
    backend = {"BACKEND": "django_redis.cache.RedisCache"}
    settings.configure(SECRET_KEY="x", SESSION_CACHE_ALIAS="sessions", CACHES={
        "sessions": {**backend, "LOCATION": URL + "/1"}, "default": {**backend, "LOCATION": URL + "/2"}})
    if VISIT == 4:
        cache.clear()
    with cache.lock("making", timeout=60):
        cache.set_many({"a": 1, "b": 2})
        assert cache.incr("a") == 2
        print("Django caches:", cache.get_or_set("page", VISIT))
    session = SessionStore(cookie("django"))
    session["visits"] = session.get("visits", 0) + 1
    session.cycle_key()  # as login() does
    session.save()
    Path("django").write_text(session.session_key)
    print("Django logs in:", session["visits"])


def with_flask() -> None:
    app = flask.Flask("shop")
    app.config.update(SESSION_TYPE="redis", SESSION_REDIS=redis.from_url(URL + "/3"))
    flask_session.Session(app)
    pages = flask_caching.Cache(app, config={"CACHE_TYPE": "RedisCache", "CACHE_REDIS_URL": URL + "/3"})

    def home() -> str:
        flask.session["visits"] = flask.session.get("visits", 0) + 1
        if VISIT == 4:
            pages.clear()
        pages.add("page", VISIT)
        return f"Flask-Session logs in: {flask.session['visits']}\nFlask-Caching caches: {pages.get('page')}"

    app.add_url_rule("/", view_func=home)
    response = app.test_client(use_cookies=False).get("/", headers={"Cookie": cookie("flask")})
    Path("flask").write_text(response.headers["Set-Cookie"].split(";")[0])
    print(response.text)


def with_others() -> None:
    pages = Cache("pages", type="ext:redis", url=URL + "/4", expire=300)
    if VISIT == 4:
        pages.clear()
    print("Beaker caches:", pages.get("page", createfunc=lambda: VISIT))
    limiter = limits.strategies.FixedWindowRateLimiter(storage := limits.storage.storage_from_string(URL + "/4"))
    assert storage.check()
    print("limits limits:", "yes" if limiter.hit(limits.parse("3/hour"), "ann") else "no")


with_django()
with_flask()
with_others()
