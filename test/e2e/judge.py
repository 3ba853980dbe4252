"""Reports the checker's findings on the history of a load as test cases."""
from __future__ import annotations

from typing import Any, Sequence

from checker.checker import Checker
from lib import Cases

IN_FLIGHT_S = 0.5  # a command may be sent this long after its coordinator has failed


def was_in_flight(op: dict[str, Any], faults: Sequence[dict[str, Any]]) -> bool:
    """A DEL runs at its key's coordinator. If that node or its link fails meanwhile, the outcome is unknown."""
    return op["op"] == "del" and (op.get("error") or "").startswith("INCOMPLETE the key's coordinator") and any(
        op["start"] - IN_FLIGHT_S <= fault["time"] <= op["end"] for fault in faults)


def describe_time(op: dict[str, Any], states: Sequence[dict[str, Any]]) -> str:
    earlier = [state for state in states if state["time"] <= op["end"]]
    since = f", {op['start'] - earlier[-1]['time']:.2f} s after \"{earlier[-1]['what']}\"" if earlier else ""
    return f"for {op['end'] - op['start']:.2f} s{since}"


def judge(cases: Cases, history: list[dict[str, Any]]) -> None:
    """No write is lost, no deleted value reappears, and clients of the nodes that keep running see no error.

    A command that is in flight to a node when it is killed ends INCOMPLETE. SIGTERM has no such exception.
    """
    checker = Checker(history)
    violations = checker.check()
    cases.note(f"{len(checker.ops)} operations on {len(checker.keys)} keys; {checker.judged} acknowledged values")
    cases.ok(checker.judged > 200, "the load had more than 200 acknowledged values")
    story = "\n".join(f"{each.rule} {each.key}: {each.text}" for each in violations[:10])
    cases.ok(not violations, "nothing is lost, nothing is back, no value is from nowhere", story)
    # A connection that ends, and LOADING, say that this node is being restarted: ask another.
    errors = [op for op in checker.ops if op["outcome"] != "ok" and op.get("answered", True)
              and not op.get("error", "").startswith("LOADING")]
    kills = [state for state in checker.states if state["what"].endswith(" is killed")]
    errors = [op for op in errors if not was_in_flight(op, kills)]
    story = "\n".join(f"{op['op']} {op['key']} through n{op['node']}, {describe_time(op, checker.states)}: "
                      f"{op.get('error')}" for op in errors[:10])
    cases.ok(not errors, "no client that asks another node sees an error", f"{len(errors)}:\n{story}")
