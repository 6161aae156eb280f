"""An option's label is shown, and can be typed, with its variables filled in."""

from labctl.core.execution.sandbox import Sandbox
from labctl.site.card import card

EXERCISE = """
apiVersion: labctl/v3
kind: Exercise
id: labels
title: Labels
vars:
  path: {pick: [/far]}
steps:
  - id: only
    say: Start three servers.
    predict:
      - id: left
        type: choice
        ask: Which is left?
        options: [{id: a, en: "only {path}-a"}, {id: b, en: "only {path}-b"}]
        answer: b
        basis: reasoning
    do: ["labctl up --nodes 3"]
    expect:
      - id: led
        say: A server leads
        sequence: [{event: NodeStarted}, {event: LeaderEstablished}]
"""


def test_labels_have_their_values_wherever_an_answer_is_shown(tmp_path, monkeypatch):
    (tmp_path / "labels.yaml").write_text(EXERCISE, encoding="utf-8")
    monkeypatch.setenv("LABCTL_EXERCISES", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    with Sandbox() as box:
        started = box.run("ex start labels")
        assert started.code == 0, started.err
        outputs = [box.run(f"ex predict {x}").out for x in ("'only /far-a'", "2")]
        box.run("up --nodes 3")
        with box.entered():
            outputs.append(str(card("en")))
        outputs.append(box.run("ex check").out)
        box.run("ex submit -o work.sub.gz")
        formats = ("text", "json", "html")
        outputs += [box.run(f"grade work.sub.gz --format {x}").out for x in formats]
    for output in outputs:
        assert "only /far-a" in output
        assert "{path}" not in output
