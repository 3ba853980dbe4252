"""Buckets: listings, properties on both protocols, drops, and users who are confined to buckets."""
import json
import urllib.parse
from typing import Any

from cluster import wait_until
from lib import Cases, Demo, Resp, gramme
from http_api.objects import expect
from web import Web

MANY = 3000


def documents(text: str) -> list[Any]:
    """JSON objects that follow each other without a separator."""
    found, at = [], 0
    while at < len(text):
        document, at = json.JSONDecoder().raw_decode(text, at)
        found.append(document)
    return found


def paged(web: Web, path: str, name: str, limit: int) -> list[list[str]]:
    pages, more = [], ""
    while True:
        page = web.get(f"{path}?{name}=true&limit={limit}{more}").json()
        pages.append(page[name])
        if "continuation" not in page:
            return pages
        more = "&continuation=" + urllib.parse.quote(page["continuation"])


def listings(cases: Cases, demo: Demo) -> None:
    web, keys = Web(demo.http_port(1)), sorted([*(f"key {i}" for i in range(MANY)), 'a"\\\n<é>'])
    with Resp(demo.port(2)) as redis:
        redis.write_all([("GR.BUCKET", "USE", "many/ü"), *(("SET", key, 1) for key in keys)])
    path = "/buckets/many%2F%C3%BC/keys"
    cases.ok(sorted(web.get(f"{path}?keys=true").json()["keys"]) == keys, "keys=true returns one document")
    stream = web.get(f"/types/default{path}?keys=stream")
    parts = documents(stream.text)
    cases.ok(stream.headers["Transfer-Encoding"] == "chunked" and len(parts) > 1
             and sorted(key for part in parts for key in part["keys"]) == keys,
             "keys=stream returns all keys in several chunks")
    pages = paged(web, path, "keys", 700)
    cases.ok([len(page) for page in pages] == [700] * 4 + [201] and sorted(sum(pages, [])) == keys,
             "pages return each key once", [len(page) for page in pages])
    cases.equal(web.get("/buckets/none/keys?keys=true").json(), {"keys": []}, "an empty bucket lists no keys")
    expect(cases, web.get(path), 400, "a key listing without the parameter", "keys")
    expect(cases, web.get(f"{path}?keys=true&continuation=x"), 400, "a malformed continuation", "continuation")
    expect(cases, web.get(f"{path}?keys=true&limit=0"), 400, "a limit of 0", "limit")
    names = ["db3", "default", "many/ü", "things"]
    cases.equal(web.get("/buckets?buckets=true").json(), {"buckets": names}, "buckets=true lists all buckets")
    cases.equal(documents(web.get("/types/default/buckets?buckets=stream").text), [{"buckets": names}],
                "buckets=stream lists all buckets")
    cases.equal(paged(web, "/buckets", "buckets", 3), [names[:3], names[3:]],
                "a paged listing returns each bucket once")
    expect(cases, web.get("/buckets"), 404, "a bucket listing without the parameter")


def set_props(demo: Demo, bucket: str, **props: Any) -> None:
    """Returns when every node has them."""
    path = f"/buckets/{bucket}/props"
    response = Web(demo.http_port(1)).put(path, {"props": props})
    assert response.status == 204, response
    wait_until(lambda: all(props.items() <= Web(demo.http_port(node)).get(path).json()["props"].items()
                           for node in (1, 2, 3)), 30, f"all nodes have {props}")


def properties(cases: Cases, demo: Demo) -> None:
    web, path = Web(demo.http_port(1)), "/buckets/tuned/props"
    defaults = web.get("/types/default/props").json()["props"]
    assumed = {"n_val": 3, "r": "quorum", "w": "quorum", "dw": "quorum", "rw": "quorum", "pr": 0, "pw": 0,
               "notfound_ok": True, "basic_quorum": False, "allow_mult": True, "last_write_wins": False,
               "precommit": [], "old_vclock": 86400}
    cases.ok(assumed.items() <= defaults.items(), "a new bucket has the properties that clients assume", defaults)
    cases.equal(web.get(path).json()["props"], {**defaults, "name": "tuned"}, "GET adds the name")
    set_props(demo, "tuned", r=1, n_val=3, old_vclock=86400, precommit=[])
    set_props(demo, "tuned", pw="all")
    tuned = {**defaults, "name": "tuned", "r": 1, "pw": "all"}
    for props, reason in (({"n_val": 2}, "replication factor"), ({"w": 1, "r": 9}, "r must be"),
                          ({"precommit": [{"name": "f"}]}, "hooks"), ({"backend": "x"}, "storage engine"),
                          ({"colour": 1}, "unknown"), ({"allow_mult": 1}, "true or false"), ({"ttl": -1}, "seconds"),
                          ({"r": [1]}, "r must be"), ({"allow_mult": True, "last_write_wins": True}, "both")):
        expect(cases, web.put(path, {"props": props}), 400, f"the properties {props}", reason)
    expect(cases, web.put(path, {"r": 1}), 400, "a body without props", "props")
    cases.equal(web.get(path).json()["props"], tuned, "a PUT merges, and a refused one changes nothing")
    expect(cases, web.put(path, {"props": tuned}), 204, "a PUT of what GET returned")
    demo.tell("kill", "3")
    with Resp(demo.port(2)) as redis:
        replies = redis.ask_all([("SET", "k", 1), ("GR.BUCKET", "USE", "tuned"), ("SET", "k", 1)])
    cases.ok(replies[:2] == [b"OK"] * 2 and isinstance(replies[2], Exception), "pw binds a Redis client", replies)
    expect(cases, web.put("/buckets/tuned/keys/j", "v"), 503, "the bucket's pw applies to an HTTP client")
    expect(cases, web.put("/buckets/tuned/keys/j?pw=2", "v"), 204, "the pw of a request overrides that of the bucket")
    cases.equal(gramme("bucket", "set", "late", "ttl", "500", "--at", demo.at()).stdout, "OK\n",
                "gramme bucket set succeeds")
    demo.tell("start", "3")
    third = Web(demo.http_port(3))
    wait_until(lambda: third.get("/buckets/late/props").json()["props"]["ttl"] == 500, 30, "n3 learns the change")
    cases.equal(third.get(path).json()["props"], tuned, "a restarted node has all properties")
    third.put("/buckets/late/keys/k", "v")
    cases.ok(400 < int(third.get("/buckets/late/keys/k").headers["X-Gramme-Expires-In"]) <= 500,
             "a restarted node applies a default TTL that was set while it was down")
    expect(cases, web.delete(path), 204, "DELETE of the properties")
    cases.equal(web.get(path).json()["props"], {**defaults, "name": "tuned"},
                "DELETE resets the properties to their defaults")


def cluster_minimums(cases: Cases, demo: Demo) -> None:
    def shown(bucket: str) -> list[str]:
        lines = gramme("bucket", "get", bucket, "--at", demo.at(1)).stdout.splitlines()
        return [line for line in lines if line.startswith(("pr:", "pw:"))]

    def set_minimums(pr: int, pw: int) -> None:
        for name, value in (("pr", pr), ("pw", pw)):
            done = gramme("cluster", "set", name, str(value), "--at", demo.at(1))
            assert done.returncode == 0, done.stderr
        for node in (1, 2, 3):
            web, expected = Web(demo.http_port(node)), {"pr": pr, "pw": pw}
            cases.eventually(lambda: expected.items() <= web.get("/buckets/plain/props").json()["props"].items(),
                             f"a bucket without properties has the cluster's pr {pr} and pw {pw} on n{node}")

    set_props(demo, "lower", pw=1)
    set_minimums(1, 3)
    cases.equal([shown("plain"), shown("lower")], [["pr: 1", "pw: 3"], ["pr: 1", "pw: 1"]],
                "gramme bucket get shows the cluster's pr and pw unless the bucket sets its own")
    demo.tell("kill", "3")
    for query in ("", "?pw=1"):
        expect(cases, Web(demo.http_port(1)).put(f"/buckets/lower/keys/k{query}", "v"), 503,
               f"the cluster's pw is a minimum for {'a request' if query else 'a bucket'}")
    demo.tell("start", "3")
    set_minimums(0, 0)
    expect(cases, Web(demo.http_port(1)).delete("/buckets/lower"), 204, "the bucket is dropped")


def without_siblings(cases: Cases, demo: Demo) -> None:
    one, two = Web(demo.http_port(1)), Web(demo.http_port(2))
    for name, value in (("allow_mult", False), ("last_write_wins", True)):
        path = f"/buckets/{name}/keys/k"
        set_props(demo, name, **{name: value})
        demo.tell("split", "1|2,3")
        statuses = [one.put(f"{path}?w=1", "early").status, two.put(path, "late").status]
        demo.tell("heal")
        read = wait_until(lambda: (got := one.get(f"{path}?r=3")).status != 503 and got, 30, "all nodes answer")
        cases.equal((statuses, read.status, read.text), ([204, 204], 200, "late"), f"{name} = {value}: the later wins")


def drops(cases: Cases, demo: Demo) -> None:
    web = Web(demo.http_port(2))
    with Resp(demo.port(1)) as redis:
        cases.equal(redis.ask("FLUSHALL"), b"OK", "FLUSHALL succeeds")
    names = web.get("/buckets?buckets=true").json()["buckets"]
    cases.ok("things" in names and not {"default", "db3"} & set(names),
             "FLUSHALL clears only the Redis databases", names)
    web.put("/buckets/late/keys/kept", "v")
    for path in ("/buckets/late/", "/buckets/late//", "/types/default/buckets/late/", "/buckets/late/?rw=2"):
        response = web.delete(path)
        cases.ok(response.status == 400 and "omit the final slash" in response.text
                 and web.get("/buckets/late/keys/kept").status == 200,
                 f"DELETE {path} is refused with the reason, and deletes nothing", response)
    for key in ("..", "%2E%2E", "."):
        path = f"/buckets/late/keys/{key}"
        cases.equal([web.put(path, "v").status, web.delete(path).status, web.get("/buckets/late/keys/kept").status],
                    [204, 204, 200], f"the key {key} is an ordinary key if the client sends its path unchanged")
    expect(cases, web.delete("/buckets/late"), 204, "DELETE of a bucket")
    cases.equal((web.get("/buckets/late/keys/k").status, web.get("/buckets/late/props").json()["props"]["ttl"]),
                (404, 0), "a deleted bucket has no keys or properties")
    gramme("bucket", "drop", "many/ü", "--at", demo.at(3))
    cases.equal(gramme("bucket", "list", "--at", demo.at()).stdout.split(),
                [name for name in names if name not in ("late", "many/ü")], "dropping a bucket keeps the other buckets")
    web.put("/buckets/late/keys/k", "again")
    expect(cases, web.get("/buckets/late/keys/k"), 200, "a dropped bucket can be used again", "again")


def confined_users(cases: Cases, demo: Demo) -> None:
    with Resp(demo.port(1)) as redis:
        redis.ask_all([("ACL", "SETUSER", "shop", "on", ">pw", "~*", "bucket:shop-*", "+@all", "-@admin"),
                       ("ACL", "SETUSER", "carts", "on", ">pw", "~cart:*", "+@all", "-@admin"),
                       ("SET", "secret", 1), ("AUTH", "shop", "pw")])
        shop, carts = Web(demo.http_port(1), "shop:pw"), Web(demo.http_port(1), "carts:pw")
        expect(cases, shop.put("/buckets/shop-eu/keys/k", "v"), 204, "a confined user writes to its bucket")
        for method, path in (("GET", "/buckets/things/keys/a"), ("PUT", "/buckets/default/keys/k"),
                             ("GET", "/buckets/things/props"), ("DELETE", "/buckets/shop-eu"),
                             ("DELETE", "/buckets/shop-eu/props")):
            expect(cases, shop.ask(method, path, "v" if method == "PUT" else None), 403,
                   f"a confined user is denied {method} {path}")
        listing = shop.get("/buckets/things/keys?keys=true")
        cases.ok(listing.status == 403 or listing.json() == {"keys": []},
                 "a confined user lists no keys of another bucket", listing)
        cases.equal(shop.get("/buckets?buckets=true").json(), {"buckets": ["shop-eu"]},
                    "a confined user lists only its own buckets")
        denied = redis.ask_all([("GET", "secret"), ("FLUSHALL",), ("EVAL", "return redis.call('GET', 'secret')", 0)])
        cases.ok(all(isinstance(reply, Exception) for reply in denied),
                 "the Redis port denies a confined user other buckets", denied)
        cases.equal(redis.ask_all([("GR.BUCKET", "USE", "shop-eu"), ("GET", "k")]), [b"OK", b"v"],
                    "a confined user reads its own bucket on the Redis port")
        escapes = redis.ask_all([("COPY", "k", "stolen", "DB", 0), ("EVAL", "redis.call('SELECT', 0) "
                                                                    "return redis.call('GET', 'secret')", 0)])
        cases.ok(all(isinstance(reply, Exception) for reply in escapes),
                 "COPY and scripts cannot leave a confined user's bucket", escapes)
        cases.ok(b"db0:" not in redis.ask("INFO"), "INFO shows a confined user no key counts of other buckets")
    expect(cases, carts.put("/buckets/things/keys/cart:1", "v"), 204, "key patterns apply in every bucket")
    expect(cases, carts.get("/buckets/things/keys/a"), 403, "a key outside the user's patterns is denied")
    cases.equal(carts.get("/buckets/things/keys?keys=true").json(), {"keys": ["cart:1"]},
                "a listing has only the keys that match the user's patterns")


def key_commands(cases: Cases, demo: Demo) -> None:
    def tool(*words: str) -> Any:
        return gramme(*words, "--at", demo.at())

    web = Web(demo.http_port())
    for bucket, place in (("db9", ("--db", "9")), ("tools", ("--bucket", "tools"))):
        cases.equal([tool("put", "saw", "sharp", *place).stdout, web.get(f"/buckets/{bucket}/keys/saw").text,
                     tool("get", "saw", *place).stdout, tool("keys", *place).stdout, tool("get", "saw").returncode],
                    ["ok\n", "sharp", "sharp\n", "saw\n", 3], f"put, get and keys use {place[0]}")
        web.put(f"/buckets/{bucket}/keys/saw?w=all", "blunt")
        cases.equal(tool("get", "saw", *place).stderr.count(f"VALUE {place[0]} "), 2,
                    "the advice on siblings repeats the bucket option")
        cases.equal(json.loads(tool("key", "explain", "saw", "-o", "json", *place).stdout),
                    web.get(f"/v1/key/explain?bucket={bucket}&key=saw").json(),
                    "gramme key explain uses the selected bucket")
        cases.equal((tool("del", "saw", *place).stdout, tool("keys", *place).stdout), ("deleted\n", ""),
                    "gramme del deletes from the selected bucket")
    cases.equal([tool("put", "saw", "1", *place).returncode for place in (
        ("--db", "x"), ("--db", "1", "--bucket", "b"), ("--bucket", ""), ("--bucket", "b" * 256))]
        + [tool("get", "saw").returncode], [2, 2, 2, 1, 3], "a wrong selection writes nothing to database 0")


PARTS = (listings, key_commands, properties, cluster_minimums, without_siblings, drops, confined_users)
