"""What Riak's Python client and Riak 3's bucket properties need."""
import os
import signal
from urllib.parse import quote_plus

from lib import Cases, Demo
from web import Web

RIAK_3_PROPS = {
    "allow_mult": False, "basic_quorum": False, "big_vclock": 50, "dvv_enabled": False, "dw": "quorum",
    "chash_keyfun": {"mod": "riak_core_util", "fun": "chash_std_keyfun"}, "last_write_wins": False, "n_val": 3,
    "linkfun": {"mod": "riak_kv_wm_link_walker", "fun": "mapreduce_linkfun"}, "name": "copied", "node_confirms": 0,
    "notfound_ok": True, "old_vclock": 86400, "postcommit": [], "pr": 0, "precommit": [], "pw": 0, "r": "quorum",
    "rw": "quorum", "small_vclock": 50, "sync_on_write": "backend", "w": "quorum", "write_once": False,
    "young_vclock": 20}


def riak_3_properties(cases: Cases, demo: Demo) -> None:
    web = Web(demo.http_port())
    response = web.put("/buckets/copied/props", {"props": RIAK_3_PROPS})
    cases.ok(response.status == 204, "Riak 3's default properties are accepted", response)
    for name, value in (("node_confirms", 2), ("sync_on_write", "all")):
        response = web.put("/buckets/copied/props", {"props": {name: value}})
        cases.ok(response.status == 400 and "use the property" in response.text, f"{name} {value} is refused", response)
    cases.equal(web.delete("/buckets/copied/props").status, 204, "the copied properties are reset")


def riak_dialect(cases: Cases, demo: Demo) -> None:
    web, keys = Web(demo.http_port()), "/buckets/names/keys"
    cases.equal((web.put(f"{keys}/a+b", "old").status, web.get("/stats").json().get("riak_kv_version")), (204, None),
                "by default, a node reports no version of Riak")
    cases.eventually(lambda: web.put("/v1/settings/http_dialect", {"value": "riak"}).status < 300
                     and web.get("/stats").json().get("riak_kv_version") == "2.2.3",
                     "with http_dialect = riak, a node reports a version of Riak")
    cases.equal(web.put("/buckets/quorums/props", {"props": {"w": 1, "rw": "one"}}).status, 204, "quorums are set")
    cases.equal([web.get("/buckets/quorums/props").json()["props"][name] for name in ("w", "rw")], [1, "one"],
                "a quorum is returned as it was spelled")
    names = ["a b", "{zürich}", "東京", "\U0001f600\U0010ffff"]
    cases.equal([web.put(f"{keys}/{quote_plus(name)}?w=all", "new").status for name in names], [204] * 4,
                "keys with spaces, braces and non-ASCII characters are written")
    cases.equal([web.get(f"{keys}/{name}").text for name in ("a%20b", "a%2Bb")], ["new", "old"],
                "a plus sign is then a space, and an older key with one is still readable")
    listing = web.get(f"{keys}?keys=true")
    cases.ok(listing.body.isascii() and sorted(listing.json()["keys"]) == sorted([*names, "a+b"]),
             "a listing is ASCII", listing)
    cases.equal(listing.text.count("}"), 1,
                "a listing escapes closing braces in names, at which the client would split it")
    others = [pid for name, pid in demo.pids().items() if name != "n1"]
    try:
        for pid in others:
            os.kill(pid, signal.SIGSTOP)
        stream = web.get(f"{keys}?keys=stream&timeout=1")
    finally:
        for pid in others:
            os.kill(pid, signal.SIGCONT)
    cases.equal((stream.status, stream.text), (200, '{"error":"timeout"}'), "a stream reports a timeout in its body")
    cases.eventually(lambda: web.put("/v1/settings/http_dialect", {"value": "gramme"}).status < 300
                     and web.get(f"{keys}/a+b").text == "old", "the default dialect keeps a plus sign")
    cases.equal(web.get("/buckets/quorums/props").json()["props"]["rw"], 1, "it returns the quorum one as a number")


PARTS = (riak_3_properties, riak_dialect)
