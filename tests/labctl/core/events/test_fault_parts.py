"""Each kind of fault has all the parts that its declaration implies."""

import json
from dataclasses import fields

import pytest

from labctl.base.i18n.text import CATALOG, Text, text
from labctl.cli.commands import load
from labctl.core.events import fault_kinds as kinds
from labctl.core.execution.declaration import all_commands
from labctl.core.execution.recorded import invocation_of
from labctl.core.execution.sandbox import Sandbox
from labctl.core.faults.matrix import FAULT_SYMBOLS
from node.events.client_events import ClientDid
from node.faults import client_fault, link_faults, node_faults
from tests.labctl.core.events.test_fault_kinds import STORED
from tests.labctl.core.faults.search import KINDS, PARAMETERS

EXAMPLES = [fault for *_, fault in STORED]
FIRST_EXAMPLES = {type(fault): fault for fault in reversed(EXAMPLES)}.values()
SERVER_ACTIONS = {
    kinds.LINK_FAULTS: (link_faults, "ACTIONS"),
    kinds.NODE_FAULTS: (node_faults, "NEEDS_MS_ARGUMENT"),
    kinds.CLIENT_FAULTS: (client_fault, "ACTIONS"),
}
WRITE = "do --client a --node 2 'create -s /w 1'"


def each_example(*carriers, among=EXAMPLES):
    faults = [fault for fault in among if fault.carrier in carriers or not carriers]
    return pytest.mark.parametrize("fault", faults, ids=str)


def text_keys(fault):
    """Yield the keys that the lab builds from a fault's kind, action and overlap."""
    yield f"help.{fault.command}"
    if fault.carrier != kinds.CONTAINER_FAULTS:
        yield f"page.fault.{fault.kind}"
    if fault.overlap:
        yield f"overlap.{fault.overlap}"
    if fault.carrier == kinds.LINK_FAULTS:
        yield f"LinkFaultSet.{fault.action}"
        yield f"LinkFaultSet.{fault.action}.from"
    if fault.carrier == kinds.NODE_FAULTS:
        yield f"NodeFaultSet.{fault.action}"
        yield f"NodeFaultSet.{fault.action}.why"
        yield f"NodeFaultCleared.name.{fault.action}"


def flags_of(fault):
    return {option.split()[0] for option in fault.options if option.startswith("--")}


def command_of(fault):
    load()
    missing = f"add the command `{fault.command}` to labctl/cli/commands/faults.py"
    assert fault.command in all_commands(), missing
    return all_commands()[fault.command]


def line_for_all_servers(fault):
    target = "1-2,2-3,1-3" if fault.carrier == kinds.LINK_FAULTS else "all"
    if isinstance(fault, kinds.Partition):
        target = fault.detail
    consent = ["--out-of-model"] if fault.effect.loses else []
    return " ".join([fault.command, target, *fault.options, *consent])


@each_example()
def test_kind_has_its_texts(fault):
    missing = [key for key in text_keys(fault) if key not in CATALOG]
    assert not missing, f"add to labctl/base/i18n/: {', '.join(missing)}"


@each_example()
def test_kind_has_its_options_with_their_help(fault):
    name = command_of(fault).name
    params = {param.label: param for param in invocation_of([name]).params}
    for flag in flags_of(fault):
        assert flag in params, (
            f"add {flag} to `{name}` in labctl/cli/commands/faults.py"
        )
        key = f"option.{name}.{params[flag].name}"
        assert key in CATALOG, f"add to labctl/base/i18n/options.txt: {key}"


@each_example(kinds.NODE_FAULTS)
def test_kind_is_among_the_choices_of_its_command(fault):
    command = command_of(fault)
    if not command.needs_one_of:
        return
    examples = (other for other in EXAMPLES if type(other) is type(fault))
    flags = {flag for example in examples for flag in flags_of(example)}
    offered = flags & set(command.needs_one_of)
    assert offered, f"add one of {flags} to `needs_one_of` of `{command.name}`"
    key = f"{command.name}.one"
    for lang in ("en", "zh"):
        for flag in offered:
            assert flag in text(Text(key), lang), f"name {flag} in the text {key}"


@each_example(*SERVER_ACTIONS)
def test_server_knows_the_action(fault):
    module, table = SERVER_ACTIONS[fault.carrier]
    missing = f"add {fault.action!r} to {table} in {module.__name__}"
    assert fault.action in getattr(module, table), missing


@each_example(kinds.LINK_FAULTS)
def test_net_has_a_symbol_for_the_action(fault):
    missing = f"add {fault.action!r} to FAULT_SYMBOLS in labctl/core/faults/matrix.py"
    assert fault.action in FAULT_SYMBOLS, f"{missing}, and to the text net.legend"


@pytest.mark.parametrize("kind", KINDS)
def test_search_has_values_for_each_parameter(kind):
    missing = {field.name for field in fields(kind)} - {*PARAMETERS, "groups"}
    assert not missing, (
        f"add {missing} to PARAMETERS in tests/labctl/core/faults/search.py"
    )


@each_example(kinds.LINK_FAULTS, kinds.NODE_FAULTS, among=FIRST_EXAMPLES)
def test_command_sets_the_fault_and_writes_fare_as_its_effect_says(fault):
    with Sandbox() as box:

        def ok(line):
            result = box.run(line)
            assert result.code == 0, f"`labctl {line}` fails: {result.err!r}"
            return result.out

        ok("up")
        ok(WRITE)  # opening its session is a write, too
        ok(f"{line_for_all_servers(fault)} -v")
        status = json.loads(box.run("status --json").out)
        listed = [(row["kind"], row["detail"]) for row in status["faults"]]
        assert listed == [(fault.kind, fault.detail)], "the command sets another fault"
        ok("why")
        has_committed = box.run(WRITE).code == 0
        wrong = f"node/faults/ does not do what {type(fault).__name__}.effect declares"
        assert has_committed == status["can_commit"], wrong
        events = [record.event for record in box.records()]
        write = [event for event in events if isinstance(event, ClientDid)][-1]
        assert write.took_ms >= fault.effect.latency_ms + fault.effect.fsync_ms, wrong
        ok("heal --all -v")
