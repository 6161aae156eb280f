"""A lab tells the same story whatever ids its servers have; 0 is an id like others."""

import json
import re
from functools import cache

import pytest

from labctl.base.i18n.text import CATALOG
from labctl.core.events.cluster_state import initial_state
from labctl.core.execution.sandbox import Sandbox
from labctl.web.pictures.entries import Entries

REFERENCE = (101, 102, 103)  # no count or epoch looks like these ids
# {a} is the lowest id. It wins this election because it has the newest data.
LOWEST_LEADS = [
    "stop {c}",
    "do --node {a} 'create /x 1'",
    "kill {b}",
    "start {c}",
    "start {b}",
]
SCENARIOS = {
    "kills": [*LOWEST_LEADS, "wait leader", "kill leader", "kill {c}", "start down"],
    "pauses": [*LOWEST_LEADS, "pause {a}", "resume {a}", "pause {a} --for 1s"],
    "links": [
        *LOWEST_LEADS,
        "delay {b}->{a} 20ms",
        "hold {a}->{c} --from COMMIT",
        "heal --all",
        "partition {a} / rest",
        "heal --all",
        "cut {c}->{a}",
        "heal {c}->{a}",
    ],
    "clients": [
        *LOWEST_LEADS,
        "do --node {b} 'set /x 2'",
        "do --node {a} 'get /x' --json",
        "do --node {a} --client A 'create -e /lock'",
        "sessions",
        "call 'get /x'",
        "expire owner:/lock",
    ],
    "steps": ["step 0", "kill {b}", "step 2", "step 0 --json", "step 6"],
}
QUESTIONS = ["status", "why", "why {a}", "votes", "log", "net"]
SIZE_UNITS = "|".join(
    {
        unit
        for key in CATALOG
        for unit in re.findall(r"\{(?:bytes|size)\} (\w+)", " ".join(CATALOG[key]))
    }
)
RECORDINGS = [
    "why {a} -v",
    "replay -v",
    "replay --as zookeeper",
    *(f"export -f {form}" for form in ("text", "mermaid", "svg", "csv", "cast")),
]


def write_configs(folder, ids):
    members = "".join(
        f"server.{sid}=127.0.0.1:{2888 + n}:{3888 + n}\n" for n, sid in enumerate(ids)
    )
    for n, sid in enumerate(ids):
        (folder / f"zoo{sid}.cfg").write_text(
            "tickTime=2000\ninitLimit=10\nsyncLimit=5\n"
            f"dataDir={folder.as_posix()}/data{sid}\n"
            f"clientPort={2181 + n}\nadmin.serverPort={8081 + n}\n{members}"
        )


@cache
def story(scenario, ids):
    """Return each command with its output, and then the page's entries."""
    names = dict(zip("abc", ids, strict=True))
    commands = []
    for command in SCENARIOS[scenario]:
        commands.append(command)
        if command not in LOWEST_LEADS or scenario == "kills":
            commands += [*QUESTIONS, *(f"{question} --json" for question in QUESTIONS)]
    with Sandbox() as sandbox:
        write_configs(sandbox.home, ids)
        assert sandbox.run(["up", "--config", f"{sandbox.home}/zoo*.cfg"]).code == 0
        outputs = []
        for command in (*commands, *RECORDINGS):
            result = sandbox.run(command.format(**names))
            assert result.error is None, f"{command}: {result.err}"
            outputs.append((command, f"{result.out}exit {result.code}"))
        entries = Entries(initial_state(ids, ()))
        records = sandbox.records()
    page = [json.dumps(entries.add(record), ensure_ascii=False) for record in records]
    outputs.append(("the page", "\n".join(page)))
    return [(command, without_server_byte(output)) for command, output in outputs]


def without_server_byte(text):
    """Clear the first byte of each session id, which is its server's id."""
    return re.sub(r"0x[0-9a-f]{15,16}", lambda m: hex(int(m[0], 16) % 2**56), text)


def comparable(text, ids):
    """Rename the reference's ids; drop what depends on an id's length."""
    names = dict(zip(map(str, REFERENCE), map(str, ids), strict=True))
    text = re.sub(r"(?<![\dx])10[123](?!\d)", lambda sid: names[sid[0]], text)
    text = re.sub(rf"\d+ (?={SIZE_UNITS})", "# ", text)  # a snapshot lists the members
    # An SVG label is placed and shortened to fit; its arrow's <desc> has all of it.
    text = re.sub(r'<rect [^>]*/><text [^>]*textLength="\d+">', "LABEL ", text)
    text = re.sub(r"(?<=LABEL NOTIFICATION)[^<]*", "", text)
    text = re.sub(
        r"─* (vote: n\d+(?: x\d+)?) ─*", r"─ \1 ─", text
    )  # it is centred on its arrow
    return [" ".join(line.split()) for line in text.splitlines()]


@pytest.mark.slow
@pytest.mark.full(in_system=["*-from-1"])
@pytest.mark.parametrize("ids", [(0, 1, 2), (1, 2, 3)], ids=["from-0", "from-1"])
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_output_and_pictures_differ_only_in_the_ids(scenario, ids, monkeypatch):
    monkeypatch.setenv("COLUMNS", "400")
    pairs = zip(story(scenario, ids), story(scenario, REFERENCE), strict=True)
    for (command, output), (_, expected) in pairs:
        assert comparable(output, ids) == comparable(expected, ids), command


def test_why_accepts_the_short_session_id_of_server_0():
    with Sandbox() as sandbox:
        write_configs(sandbox.home, (0, 1, 2))
        sandbox.run(["up", "--config", f"{sandbox.home}/zoo*.cfg"])
        sandbox.run("do --node 0 --client A 'create -e /lock'")
        (row,) = json.loads(sandbox.run("sessions --json").out)["sessions"]
        assert sandbox.run(["why", row["session"]]) == sandbox.run("why A")
