"""The fields of the results that the Python API returns."""

import pickle

import pytest

from labctl import Change, Explanation, Lab, Output


@pytest.fixture(scope="module")
def results():
    """What each step of one story returned, and its JSON or status for comparison."""
    with Lab(nodes=3, runtime="sim", seed=7) as lab:
        first = lab.status()
        return {
            "first": first,
            "kill": lab.kill("leader"),
            "status": lab.status(),
            "why": lab.why(),
            "why json": lab.json("why")["answers"][0],
            "do": lab.run("do", "create /a 1"),
            "cut": lab.cut("1-3").output,
            "why not": lab.why(),
            "heal": lab.heal(),
            "undo": lab.undo(),
            "down": lab.run("down", yes=True),
        }


def test_kill_returns_the_new_leader_and_how_it_came_to_lead(results):
    change, first = results["kill"], results["first"]
    assert (first.leader, first.epoch) == (2, 1)
    assert (change.leader, change.epoch) == (3, 2)
    assert change.status == results["status"]
    assert (change.events[0].kind, change.events[0].node) == ("NodeEnded", 2)
    (established,) = [e for e in change.events if e.kind == "LeaderEstablished"]
    assert (established.node, established.data["epoch"]) == (3, 2)
    assert str(established).startswith(f"n3 {established.what}")
    assert established.why in change.reasons
    times = [event.at_ms for event in change.events]
    assert times == sorted(times)


def test_why_has_the_reasons_and_events_of_its_json(results):
    explanation, document = results["why"], results["why json"]
    assert (explanation.leader, explanation.epoch, explanation.repair) == (3, 2, None)
    sentences = [document["state"], document["count"], *document["rules"]]
    assert explanation.reasons == tuple(sentence.strip() for sentence in sentences)
    steps = [(step["kind"], step["what"], step["why"]) for step in document["chain"]]
    assert steps
    assert [(e.kind, e.what, e.why) for e in explanation.events] == steps


def test_lost_quorum_has_no_leader_until_it_is_healed(results):
    for name in ("cut", "why not", "undo"):
        assert (results[name].leader, results[name].epoch) == (None, None), name
    assert results["cut"].status.faults == ["f1"]
    assert results["cut"].events[0].kind == "FaultSet"
    assert results["why not"].repair == "labctl heal f1"
    assert results["heal"].events[0].kind == "FaultHealed"
    assert (results["heal"].leader, results["heal"].epoch) == (3, 3)


def test_removed_lab_has_no_status(results):
    assert (results["down"].status, results["down"].leader) == (None, None)


def test_client_request_is_no_change(results):
    assert type(results["do"]) is Output


@pytest.mark.parametrize(("name", "kind"), [("kill", Change), ("why", Explanation)])
def test_typed_result_is_still_an_output(results, name, kind):
    result = results[name]
    assert type(result) is kind
    assert isinstance(result, Output)
    assert (str(result), result.code, result.value) == (result.text, 0, None)
    assert hash(result) == hash(pickle.loads(pickle.dumps(result)))
    assert "__repr__" not in vars(kind)  # IPython would prefer it to the narration
    assert b"node.events" not in pickle.dumps(result)
