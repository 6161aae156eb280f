"""The names that programs reach through `ZooKeeperLab.lab` keep working."""

from labctl.console.console import Console
from labctl.execution.sandbox import Sandbox
from labctl.lab.open_lab import open_for_change
from labctl.testing.released_names import ReleasedConsole, add_released_names

RUNTIME_MEMBERS = """
    cancel_prepared_starts check_command check_removable collect_events configure
    container_name create created_ms ending_note events guests has_config has_run_java
    history hold impair is_held kill last_output log name names_note node_folder
    owns_servers pause prefix prepare_starts process_state recent_errors reconnect
    refusal remove restore_config resume run save_logs send_signal server_files
    sightings start terminate to_local_time txn_logs update_code wipe
""".split()


def test_runtime_answers_to_its_released_names():
    with Sandbox() as box:
        box.run("up", mute=True)
        with box.entered(), open_for_change(box.folder.name, "", Console("en")) as lab:
            runtime = lab.runtime
            add_released_names(runtime)
            assert [n for n in RUNTIME_MEMBERS if not hasattr(runtime, n)] == []
            assert runtime.run(1) == runtime.process_state(1)
            assert (runtime.refusal("kill", [1]), runtime.hold(1)) == (None, False)


def test_renamed_members_answer_to_their_released_names():
    with Sandbox() as box:
        box.run("up", mute=True)
        with box.entered(), open_for_change(box.folder.name, "", Console("en")) as lab:
            assert lab.changed == lab.unlock


def test_console_is_silenced_by_its_released_names(capsys):
    for name in ("quiet", "prints_json"):
        console = ReleasedConsole("en")
        console.print(f"before {name}")
        setattr(console, name, True)
        console.print("after")
        assert (console.quiet, console.prints_json) == (True, True)
        assert capsys.readouterr().out.strip() == f"before {name}"
