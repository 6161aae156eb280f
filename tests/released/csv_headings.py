"""Records the headings of every kind of CSV file that a release's `labctl` writes."""

from pathlib import Path
from tempfile import TemporaryDirectory

from tests.released.documents import RunCommand
from tests.released.entries import HERE, unpack_lab
from tests.released.trees import OldCli

_BYTE_ORDER_MARK = "\ufeff"
ROSTERS = {
    "list.csv": "Name,Student ID\n安娜 Ana,7\n",
    "moodle.csv": (
        "First name,Last name,ID number,Email address,Assignment: first-quorum (Real)\n"
        "安娜,Ana,7,ana@example.org,-\n"
    ),
    "worksheet.csv": (
        "Identifier,Full name,Status,Grade,Maximum Grade\n"
        "Participant 31,安娜 Ana,Submitted for grading,,10.00\n"
    ),
    "canvas.csv": (
        "Student,ID,SIS User ID,SIS Login ID,Section,first-quorum (77)\n"
        "Points Possible,,,,,10.00\n"
        "安娜 Ana,31,7,ana,A,\n"
    ),
}
COMMANDS = (
    "export latest --format csv",
    "grade {home}/submissions --format csv",
    "grade {home}/submissions --roster {home}/list.csv",
    "grade {home}/submissions --roster {home}/list.csv --format canvas",
    "grade {home}/submissions --roster {home}/moodle.csv",
    "grade {home}/submissions --roster {home}/worksheet.csv",
    "grade {home}/submissions --roster {home}/canvas.csv",
)


def exit_code_of(args: tuple[str, ...]) -> int:
    """Return a command's code: `grade` warns that Moodle's export has no maximum."""
    return 9 if any(arg.endswith("moodle.csv") for arg in args) else 0


def headings_of(run: RunCommand, home: Path) -> dict[str, str]:
    """Run the commands; return each file's first row."""
    for name, content in ROSTERS.items():
        (home / name).write_text(content, encoding="utf-8")
    headings = {}
    for command in COMMANDS:
        args = [arg.format(home=home) for arg in command.split()]
        for lang in ("en", "zh"):
            output = run(*args, "--lang", lang).removeprefix(_BYTE_ORDER_MARK)
            headings[f"{command} --lang {lang}"] = output.splitlines()[0]
    return headings


def released_headings(entry: str) -> dict[str, str]:
    """Return the headings that were recorded for a release."""
    lines = (HERE / entry / "headings.txt").read_text(encoding="utf-8").splitlines()
    return dict(line.split(": ", 1) for line in lines)


def record_headings(commit: str) -> None:
    """Store the headings that the commit's own code writes for its stored data."""
    with TemporaryDirectory() as folder:
        home = unpack_lab(commit, Path(folder))
        cli = OldCli(commit, home)

        def run(*args: str) -> str:
            process = cli.run(*args)
            assert process.returncode == exit_code_of(args), process
            return process.stdout

        headings = headings_of(run, home)
    content = "".join(f"{command}: {row}\n" for command, row in headings.items())
    (HERE / commit / "headings.txt").write_text(content, encoding="utf-8")
