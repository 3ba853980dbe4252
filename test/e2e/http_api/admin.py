"""The admin routes, and the routes that describe the node."""
import json
from typing import Any

from cluster import wait_until
from lib import Cases, Demo, gramme
from http_api.objects import expect
from web import Web


def discovery(cases: Cases, demo: Demo) -> None:
    web = Web(demo.http_port(1))
    for path in ("/ping", "/livez", "/readyz", "/startupz"):
        expect(cases, web.get(path), 200, path, "OK")
    stats = web.get("/stats").json()
    cases.ok(stats["gramme_members"] == 3 and all(type(value) in (int, float) for value in stats.values()),
             "/stats is one flat object of numbers", stats)
    root = web.get("/", Accept="application/json")
    cases.ok(root.json()["riak_kv_wm_keylist"] == "/buckets"
             and '</ping>; rel="riak_kv_wm_ping"' in root.headers["Link"],
             "/ lists the resources as JSON and as links", root)


def same_as_the_cli(cases: Cases, demo: Demo) -> None:
    web = Web(demo.http_port(1))
    web.put("/buckets/default/keys/seen?w=3", "v")

    def printed(*words: str) -> object:
        return json.loads(gramme(*words, "-o", "json", "--at", demo.at()).stdout)

    def fields(answer: Any) -> object:
        return [sorted(row) for row in answer] if isinstance(answer, list) else sorted(answer)

    for route, words in (("ring", "cluster show"), ("ring/history", "cluster history"), ("hints", "hints"),
                         ("settings", "cluster settings"), ("key/where?key=seen", "key where seen"),
                         ("key/explain?key=seen", "key explain seen")):
        cases.equal(web.get(f"/v1/{route}").json(), printed(*words.split()), f"/v1/{route} is `gramme {words} -o json`")
    for route, words in (("members", "status"), ("transfers", "transfers"), ("repair", "repair status"),
                         ("key?key=seen", "get seen")):
        cases.equal(fields(web.get(f"/v1/{route}").json()), fields(printed(*words.split())),
                    f"/v1/{route} has the fields of `gramme {words} -o json`")


def changes(cases: Cases, demo: Demo) -> None:
    web = Web(demo.http_port(1))
    expect(cases, web.put("/v1/settings/siblings_max", {"value": 50}), 200, "a setting is changed")
    cases.ok("50" in gramme("cluster", "settings", "--at", demo.at()).stdout.split(),
             "gramme cluster settings shows a setting that was changed over HTTP")
    expect(cases, web.put("/v1/settings/nothing", {"value": 1}), 400, "an unknown setting", "valid settings are")
    expect(cases, web.ask("POST", "/v1/repair/run"), 200, "a repair is started")
    expect(cases, web.get("/v1/plan"), 404, "GET of the plan while nothing is staged", "nothing is staged")
    expect(cases, web.ask("POST", "/v1/plan/commit"), 409, "a commit while nothing is staged")
    demo.tell("add")
    wait_until(lambda: web.ask("POST", "/v1/plan", {"change": "join", "node": "n4"}).status == 200, 30, "n4 is known")
    expect(cases, web.delete("/v1/plan"), 200, "a plan is cancelled")
    expect(cases, web.get("/v1/plan"), 404, "a cancelled plan is not found")
    plan = web.ask("POST", "/v1/plan", {"change": "join", "node": "n4"}).json()["plan"]
    expect(cases, web.ask("POST", "/v1/plan/commit", {"plan": "0" * len(plan)}), 400, "another plan is not committed")
    expect(cases, web.ask("POST", "/v1/plan/commit", {"plan": plan}), 200, "the plan is committed", "n4")
    cases.equal(len(web.get("/v1/ring/partitions").json()["members"]), 4, "the ring has four members")
    fourth = Web(demo.http_port(4))
    wait_until(lambda: fourth.get("/buckets/allow_mult/props").json()["props"]["allow_mult"] is False, 30,
               "a new member learns the bucket properties")


PARTS = (discovery, same_as_the_cli, changes)
