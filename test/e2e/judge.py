"""Reports the checker's findings on the history of a load as test cases."""
from __future__ import annotations

from typing import Any, Sequence

from checker.checker import Checker
from lib import Cases


def judge(cases: Cases,
          history: list[dict[str, Any]], release_starts: Sequence[tuple[int, float, float]] = ()) -> None:
    """No write is lost, no deleted value reappears, and clients of the nodes that keep running see no error.

    Release 0.2.0 can report ready before its peers have reconnected, and then reply TRYAGAIN. That reply
    is accepted from such a node while it starts (Cluster.release_starts), and never from the current binary.
    """
    checker = Checker(history)
    violations = checker.check()
    cases.note(f"{len(checker.ops)} operations on {len(checker.keys)} keys; {checker.judged} acknowledged values")
    cases.ok(checker.judged > 200, "there was load")
    story = "\n".join(f"{each.rule} {each.key}: {each.text}" for each in violations[:10])
    cases.ok(not violations, "nothing is lost, nothing is back, no value is from nowhere", story)
    # A connection that ends, and LOADING, say that this node is being restarted: ask another.
    errors = [op for op in checker.ops if op["outcome"] != "ok" and op.get("answered", True)
              and not op.get("error", "").startswith("LOADING")]
    errors = [op for op in errors if not (op.get("error", "").startswith("TRYAGAIN") and any(
        op["node"] == node and began <= op["start"] <= ended for node, began, ended in release_starts))]
    story = "\n".join(f"{op['op']} {op['key']} through n{op['node']}: {op.get('error')}" for op in errors[:10])
    cases.ok(not errors, "no client that asks another node sees an error", f"{len(errors)}:\n{story}")
