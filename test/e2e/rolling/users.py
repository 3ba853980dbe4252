"""Users and bucket properties of the release stay unchanged, and every node can change others."""
from __future__ import annotations

from collections.abc import Sequence

from cluster import Cluster
from lib import Cases, Resp

KEPT = [("ACL", "SETUSER", "kept", "on", ">two", ">one", "~a:*", "%R~b:*", "&news", "bucket:x*", "+@all", "-@dangerous",
         "+keys", "-config|get", "(~c:* +get)", "(&* +publish)", "skip-sanitize-payload"),
        ("ACL", "SETUSER", "idle", "nopass"),
        ("GR.BUCKET", "SET", "kept", "r", "one", "w", "all", "ttl", 60, "last_write_wins", "true")]
QUESTIONS = [("ACL", "GETUSER", "kept"), ("ACL", "GETUSER", "idle"), ("GR.BUCKET", "GET", "kept")]


def answers(cluster: Cluster, questions: Sequence[tuple[object, ...]]) -> list[object]:
    found: list[object] = []
    for node in cluster.nodes:
        with Resp(cluster.port(node)) as client:
            found.append(client.ask_all(questions))
    return found


def write(cluster: Cluster) -> object:
    """Returns what the release says about them."""
    with Resp(cluster.port(1)) as client:
        assert client.ask_all(KEPT) == [b"OK"] * len(KEPT)
        return client.ask_all(QUESTIONS)


def check(cases: Cases, cluster: Cluster, kept: object, step: int, what: str) -> None:
    cases.equal(answers(cluster, QUESTIONS), [kept] * 3, f"{what}: the release's users and properties are unchanged")
    for node in cluster.nodes:
        questions = [("ACL", "GETUSER", f"user{step - 1}.{node}"),
                     ("ACL", "GETUSER", f"user{step}.{node}"), ("GR.BUCKET", "GET", "new")]
        with Resp(cluster.port(node)) as client:
            client.ask_all([("ACL", "DELUSER", f"user{step - 1}.{node}"), ("ACL", "SETUSER", f"user{step}.{node}"),
                            ("GR.BUCKET", "SET", "new", "ttl", 10 * step + node)])
            own = client.ask_all(questions)
        cases.eventually(lambda: own[0] is None and own[1] and answers(cluster, questions) == [own] * 3,
                         f"{what}: every node gets the users and properties that n{node} has changed")
