"""Objects: reads, writes, siblings, conditions, quorums and errors."""
import calendar
import email
import os
import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import wait_until
from lib import FEW_PARTITIONS, Cases, Demo, Resp, gramme
from web import Response, Web

KEYS = "/buckets/things/keys"
PAST, FUTURE = "Sun, 06 Nov 1994 08:49:37 GMT", "Fri, 01 Jan 2100 00:00:00 GMT"


def expect(cases: Cases, response: Response, status: int, what: str, text: str = "") -> None:
    cases.ok(response.status == status and text in response.text, f"{status}: {what}", repr(response))


def round_trip(cases: Cases, demo: Demo) -> None:
    one, two, path = Web(demo.http_port(1)), Web(demo.http_port(2)), f"{KEYS}/a"
    expect(cases, one.get(path), 404, "a key that does not exist", "not found")
    written = one.put(path, "é".encode(), Content_Type="text/plain; charset=utf-8", X_Riak_Meta_Owner="Ann",
                      Link='</buckets/people/keys/ann>; riaktag="owner"', Content_Encoding="identity",
                      X_Riak_ClientId="ignored", X_Other="dropped")
    expect(cases, written, 204, "a write without returnbody")
    read = two.get(path)
    wanted = {"Content-Type": "text/plain; charset=utf-8", "X-Riak-Meta-Owner": "Ann", "Content-Encoding": "identity",
              "Link": '</buckets/people/keys/ann>; riaktag="owner", </buckets/things>; rel="up"', "Vary": "Accept",
              "X-Other": None, "X-Riak-ClientId": None}
    cases.equal((read.status, read.text, {name: read.headers[name] for name in wanted}), (200, "é", wanted),
                "another node returns the value with its stored headers")
    modified = calendar.timegm(time.strptime(read.headers["Last-Modified"], "%a, %d %b %Y %H:%M:%S GMT"))
    cases.ok(re.fullmatch(r'"\w+"', read.headers["ETag"]) and read.headers["ETag"] == one.get(path).headers["ETag"]
             and abs(modified - time.time()) < 600, "the ETag is the same on each node, and Last-Modified is now", read)
    head = two.ask("HEAD", path)
    cases.equal((head.status, head.headers["Content-Length"], head.body), (200, "2", b""), "HEAD has no body")
    expect(cases, two.get(f"/types/default{path}"), 200, "the prefix /types/default", "é")
    expect(cases, two.get(f"/types/maps{path}"), 404, "another bucket type", "the only type is 'default'")
    again = two.ask("POST", f"{path}?returnbody=true", "new", X_Riak_Vclock=read.context)
    cases.equal((again.status, again.text, again.headers["X-Riak-Meta-Owner"]), (200, "new", None),
                "POST is PUT; with the context it replaces the value and its metadata")
    expect(cases, one.delete(path, X_Riak_Vclock=again.context), 204, "DELETE with a context")
    expect(cases, two.get(path), 404, "a deleted key")
    expect(cases, one.delete(path), 404, "DELETE of a key that does not exist")
    for prefix in ("", "/types/default"):
        made = one.ask("POST", prefix + KEYS, "made")
        cases.ok(made.status == 201 and made.headers["Location"].startswith(f"{prefix}{KEYS}/")
                 and two.get(made.headers["Location"]).text == "made", f"POST {prefix}{KEYS} makes a key", made)
    one.put(path, iter([b"in ", b"chunks"]))
    expect(cases, two.get(path), 200, "a chunked body", "in chunks")
    large = bytes(range(256)) * 4096
    one.put(f"{KEYS}/large", large)
    cases.ok(two.get(f"{KEYS}/large").body == large, "a binary value of 1 MiB is returned unchanged")


def both_protocols(cases: Cases, demo: Demo) -> None:
    web = Web(demo.http_port(1))
    with Resp(demo.port(2)) as redis:
        web.put("/buckets/default/keys/a%2Fb+c%20%00%FF", "1", X_Riak_Meta_A="b")
        cases.equal(redis.ask("GET", b"a/b+c \x00\xff"), b"1", "keys are percent-decoded; database 0 is `default`")
        redis.ask_all([("HSET", "h", "f", "1"), ("SADD", "s", "m"), ("INCRBY", "n", 7), ("SELECT", 3), ("SET", "k", 3)])
        read = web.get("/buckets/db3/keys/k")
        cases.equal((read.text, read.headers["Content-Type"]), ("3", "application/octet-stream"), "database 3 is `db3`")
        web.put("/buckets/db3/keys/brief", "v", X_Gramme_Expires_In="1000")
        left = int(web.get("/buckets/db3/keys/brief").headers["X-Gramme-Expires-In"])
        cases.ok(900 < redis.ask("TTL", "brief") <= left <= 1000, "X-Gramme-Expires-In sets and shows the TTL", left)
    for key in ("h", "s"):
        path = f"/buckets/default/keys/{key}"
        cases.equal(web.get(path).text, gramme("get", key, "-o", "json", "--at", demo.at()).stdout,
                    f"GET of the collection {key} returns the JSON of `gramme get`")
        expect(cases, web.put(path, "x"), 409, f"PUT to the collection {key}", "a counter or a collection")
    expect(cases, web.get("/buckets/default/keys/n"), 200, "GET of a counter returns its value", "7")
    expect(cases, web.delete("/buckets/default/keys/h"), 204, "DELETE of a hash")


def siblings(cases: Cases, demo: Demo) -> None:
    one, two, path = Web(demo.http_port(1)), Web(demo.http_port(2)), f"{KEYS}/twins"
    one.put(path, "left", X_Riak_Meta_Side="l")
    expect(cases, two.put(f"{path}?returnbody=true", b"\r\n--{}", Content_Type="a/b"), 300, "returnbody with siblings")
    plain = one.get(path)
    first, *tags = plain.text.splitlines()
    cases.equal((plain.status, first, len(tags)), (300, "Siblings:", 2), "siblings are listed by tag")
    each = {tag: two.get(f"{path}?vtag={tag}") for tag in tags}
    cases.equal(sorted((read.status, read.body, read.headers["Content-Type"]) for read in each.values()),
                [(200, b"\r\n--{}", "a/b"), (200, b"left", "text/plain")], "vtag fetches one, with its own type")
    expect(cases, one.get(f"{path}?vtag=nothing"), 404, "an unknown vtag")
    mixed = one.get(path, Accept="multipart/mixed")
    parts = list(email.message_from_bytes(f"Content-Type: {mixed.headers['Content-Type']}\r\n\r\n".encode()
                                          + mixed.body).walk())[1:]
    names = ("Content-Type", "Link", "Last-Modified", "X-Riak-Meta-Side")
    by_tag = {part["Etag"]: (part.get_payload(decode=True), *map(part.get, names)) for part in parts}
    cases.equal((mixed.status, by_tag),
                (300, {tag: (read.body, *map(read.headers.get, names)) for tag, read in each.items()}),
                "multipart/mixed has each sibling with its own headers")
    cases.ok(plain.headers["ETag"].strip('"') not in tags and plain.headers["ETag"] == two.get(path).headers["ETag"],
             "siblings have an ETag of their own", plain)
    two.put(path, "late")
    one.put(path, "merged", X_Riak_Vclock=plain.context)
    values = one.get("/v1/key?bucket=things&key=twins").json()["values"]
    cases.equal(sorted(values), ["late", "merged"], "a write replaces only the siblings that its context covers")
    expect(cases, one.put(f"{KEYS}/other", "x", X_Riak_Vclock=plain.context), 400, "the context of another key")
    expect(cases, one.delete(path, X_Riak_Vclock=plain.context), 204, "DELETE with an old context")
    expect(cases, one.get(path), 300, "the later values have survived it")


def conditions(cases: Cases, demo: Demo) -> None:
    web, path = Web(demo.http_port(1)), f"{KEYS}/guarded"
    expect(cases, web.put(path, "1", If_Match="*"), 412, "If-Match: * without a value")
    expect(cases, web.put(path, "1", If_None_Match="*"), 204, "If-None-Match: * creates")
    expect(cases, web.put(path, "2", If_None_Match="*"), 412, "If-None-Match: * does not replace")
    old = web.get(path)
    tag = old.headers["ETag"]
    for status, headers in ((304, {"If-None-Match": tag}), (200, {"If-None-Match": '"other"'}),
                            (304, {"If-Modified-Since": old.headers["Last-Modified"]}),
                            (200, {"If-Modified-Since": PAST}), (412, {"If-Match": '"other"'}),
                            (412, {"If-Unmodified-Since": PAST}), (200, {"If-Unmodified-Since": FUTURE})):
        expect(cases, web.get(path, **headers), status, f"GET with {headers}")
    expect(cases, web.put(path, "2", If_Unmodified_Since=PAST), 412, "PUT with If-Unmodified-Since")
    expect(cases, web.put(path, "2", If_Match=tag), 204, "PUT with the current ETag")
    expect(cases, web.put(path, "3", If_Match=tag), 412, "PUT with an old ETag")
    expect(cases, web.delete(path, If_Match=tag), 412, "DELETE with an old ETag")
    expect(cases, web.put(path, "3", X_Riak_If_Not_Modified=old.context), 409, "X-Riak-If-Not-Modified, old context")
    expect(cases, web.put(path, "0", X_Riak_If_Not_Modified=web.get(path).context), 204,
           "X-Riak-If-Not-Modified with the current context")

    def increment(node: int) -> int:
        own, done = Web(demo.http_port(node)), 0
        for _ in range(30):
            read = own.get(path)
            done += own.put(path, str(int(read.text) + 1), If_Match=read.headers["ETag"]).status == 204
        return done

    with ThreadPoolExecutor() as pool:
        successes = sum(pool.map(increment, (1, 2, 3)))
    cases.ok(successes >= 30 and web.get(path).text == str(successes),
             "concurrent If-Match writes through three nodes lose no update", (successes, web.get(path)))


def bad_requests(cases: Cases, demo: Demo) -> None:
    web, path = Web(demo.http_port(1)), f"{KEYS}/p"
    good = {"PUT": "w=all&dw=one&pw=quorum&node_confirms=2&returnbody=false&asis=false&timeout=30000",
            "GET": "r=default&pr=3&basic_quorum=true&notfound_ok=false&node_confirms=1&timeout=30000",
            "DELETE": "rw=quorum&r=2&w=3&pr=1&pw=0&dw=1&timeout=30000"}
    for method, query in good.items():
        body = "v" if method == "PUT" else None
        expect(cases, web.ask(method, f"{path}?{query}", body), 200 if method == "GET" else 204, f"{method} ?{query}")
        for name in re.findall(r"(\w+)=", query):
            expect(cases, web.ask(method, f"{path}?{name}=x", body), 400, f"{method} ?{name}=x", f"parameter {name} ")
    for method, target, reason in (
            ("PUT", f"{path}?ttl=60", "X-Gramme-Expires-In"), ("PUT", f"{path}?w=1&max_age=1", "'max_age'"),
            ("PUT", f"{path}?%77=3", "unknown parameter"), ("PUT", f"{path}?sloppy_quorum=false", "pr and pw"),
            ("PUT", f"{path}?sync_on_write=all", "use dw"), ("GET", f"{path}?n_val=1", "replication factor"),
            ("GET", f"{path}?=1", "unknown parameter"), ("GET", f"{KEYS}?keys=true&prefix=a", "'prefix'"),
            ("GET", "/buckets?buckets=true&keys=true", "'keys'"), ("GET", "/v1/key?key=a&max_age=1", "'max_age'"),
            ("DELETE", f"{KEYS.removesuffix('/keys')}?dry_run=true", "'dry_run'")):
        expect(cases, web.ask(method, target, "v" if method == "PUT" else None), 400, f"{method} {target}", reason)
    for target in (f"{KEYS}/twins?vtag=x&w=1&&rw=1&returnbody=true&sloppy_quorum=true&n_val=3&sync_on_write=all&",
                   f"{KEYS}?keys=true&props=false", "/buckets/b/props?props=true&keys=false", "/readyz?verbose"):
        expect(cases, web.get(target), 404 if "vtag" in target else 200, f"GET {target} is accepted")
    expect(cases, web.get(f"{path}?r=4"), 400, "a quorum above N", "replication factor")
    expect(cases, web.put(path, "v", Content_Type=""), 400, "a write without Content-Type", "Content-Type")
    expect(cases, web.put(path, "v", X_Riak_Vclock="!"), 400, "a malformed context", "context")
    expect(cases, web.put(f"{path}?asis=true", "v"), 400, "asis", "not supported")
    expect(cases, web.put(path, "v", X_Gramme_Expires_In="0"), 400, "a TTL of 0", "X-Gramme-Expires-In")
    expect(cases, web.put(path, "v", X_Riak_Meta_A="x" * 20000), 400, "too much metadata", "metadata")
    expect(cases, web.get(f"{KEYS}/%zz"), 400, "a malformed escape", "percent")
    expect(cases, web.get(f"{KEYS}/{'k' * 5000}"), 400, "a key that is too long", "key")
    expect(cases, web.get("/nothing"), 404, "an unknown path", "/v1")
    expect(cases, web.get(path), 404, "none of the refused writes was stored")
    wrong = web.ask("PATCH", path)
    cases.equal((wrong.status, wrong.headers["Allow"]), (405, "GET, HEAD, PUT, POST, DELETE"),
                "an unknown method gets 405 and the allowed methods")
    cases.equal(web.get(path, Accept="application/json").json(), {"status": 404, "error": "not found"},
                "an error is JSON if Accept asks for it")
    for refused, reason in ((f"{path}/_,_,_", "link walking"), ("/mapred", "MapReduce"), ("/riak/b/k", "old URLs"),
                            ("/buckets/b/index/a_bin/x", "secondary indexes"), ("/search/query/i", "search"),
                            ("/types/default/buckets/b/datatypes/k", "data types"),
                            ("/buckets/b/counters/k", "data types")):
        expect(cases, web.get(refused), 501, refused, reason)
    expect(cases, web.put(path, "v", X_Riak_Index_a_bin="x"), 501, "an index header", "secondary indexes")


def start_without_a_member(cases: Cases, demo: Demo) -> None:
    """Starts n2 while n3 is down. A slow machine only makes the measured wait longer."""
    web, begin = Web(demo.http_port(2)), time.monotonic()
    demo.tell("start", "2")
    wait_until(lambda: web.get("/readyz").status == 200, 30, "n2 has a quorum")
    first = web.get("/startupz")
    wait_until(lambda: web.get("/startupz").status == 200, 30, "/startupz passes although n3 stays down")
    waited = time.monotonic() - begin
    cases.ok(waited >= 5 and (first.status == 200 or "connecting to its peers" in first.text),
             "/startupz waits five seconds for a member that is down, and says why", (waited, first))


def quorums(cases: Cases, demo: Demo) -> None:
    web, path = Web(demo.http_port(1)), f"{KEYS}/q"
    web.put(f"{path}?w=3", "v")
    demo.tell("kill", "3")
    wait_until(lambda: web.get("/v1/members").json()[2]["seen"] == "down", 30, "n1 sees that n3 is down")
    expect(cases, web.get(path), 200, "the default quorum with one node down")
    expect(cases, web.get(f"{path}-absent?notfound_ok=false"), 503, "notfound_ok=false needs all replicas")
    expect(cases, web.get(f"{path}-absent?notfound_ok=false&basic_quorum=true"), 404, "or a majority")
    for query in ("r=all", "pr=3", "node_confirms=3"):
        failed = web.get(f"{path}?{query}")
        cases.ok(failed.status == 503 and re.search("got/wanted: [0-2]/3", failed.text), f"503: GET ?{query}", failed)
    for query in ("w=3", "pw=all", "dw=3"):
        failed = web.put(f"{path}-{query}?{query}", "v", Accept="application/json")
        error, stored = failed.json(), web.get(f"{path}-{query}").status == 200
        cases.ok(failed.status == 503 and error["got"] < error["wanted"] == 3
                 and error["outcome"] == failed.headers["X-Gramme-Outcome"]
                 and (error["outcome"] == "indeterminate" or not stored),
                 f"PUT ?{query} is 503, and says truthfully whether it may take effect", (failed, stored))
    expect(cases, web.delete(f"{path}?rw=all"), 503, "DELETE ?rw=all with one node down")
    expect(cases, web.get(f"{KEYS}?keys=true"), 200, "a listing with one node down", '"twins"')
    demo.tell("kill", "2")
    expect(cases, web.get(f"{KEYS}?keys=true"), 503, "a listing without a quorum")
    expect(cases, web.get("/readyz"), 503, "/readyz without a quorum")
    expect(cases, web.get("/startupz"), 503, "/startupz without a quorum")
    expect(cases, web.get("/livez"), 200, "/livez without a quorum")
    expect(cases, web.put(f"{KEYS}/lonely?w=1", "v"), 204, "?w=1 on the last node")
    start_without_a_member(cases, demo)
    demo.tell("start", "3")
    expect(cases, Web(demo.http_port(3)).get(f"{KEYS}/lonely?r=1&notfound_ok=false"), 200,
           "notfound_ok=false asks the other replicas")


def missing_owners(cases: Cases) -> None:
    """Two owners freeze, so a write reaches W with a fallback node, but not the cluster's pw."""
    with Demo(4, partitions=FEW_PARTITIONS) as demo, Resp(demo.port(1)) as redis:
        done = gramme("cluster", "set", "pw", "2", "--at", demo.at(1))
        cases.ok(done.returncode == 0, "the cluster's pw is set", done.stderr)
        key = next(key for key in map(str, range(1000))
                   if all(name in str(redis.ask("GR.WHERE", key)) for name in ("n1", "n3", "n4")))
        frozen = [demo.pids()[name] for name in ("n3", "n4")]
        try:
            for pid in frozen:
                os.kill(pid, signal.SIGSTOP)
            expect(cases, Web(demo.http_port(1)).put(f"/buckets/default/keys/{key}?pw=1&timeout=2000", "v"), 503,
                   "the error names the cluster's higher pw", "got/wanted: 1/2")
        finally:
            for pid in frozen:
                os.kill(pid, signal.SIGCONT)
        web = Web(demo.http_port(1))
        demo.tell("kill", "3")
        demo.tell("kill", "4")
        wait_until(lambda: [member["seen"] for member in web.get("/v1/members").json()].count("down") == 2, 30,
                   "n1 sees that two members are down")
        expect(cases, web.put(f"/buckets/default/keys/{key}", "v"), 503,
               "a write that is refused at once counts the reachable owner", "got/wanted: 1/2")


PARTS = (round_trip, both_protocols, siblings, conditions, bad_requests, quorums)
