"""The lab on which a reader experiments beside a chapter."""

from labctl.site import link

_PATIENT = "--patient"
_HELD_WRITES = {"PROPOSAL", "REQUEST"}


def experiment_link(fragment: str) -> str:
    """Return a picture's link with the usual timeouts, unless they would change it.

    A client waits as long for a held write as the servers wait for each other. A run
    with such a write needs `--patient` to arrive at its picture.
    """
    lab = link.parse(fragment)
    is_holding = False
    for args, _ in lab.commands:
        if is_holding and args[0] == "do":
            return fragment
        is_holding = is_holding or (args[0] == "hold" and args[-1] in _HELD_WRITES)
    commands = (
        command._replace(args=tuple(arg for arg in command.args if arg != _PATIENT))
        for command in lab.commands
    )
    return str(lab._replace(commands=tuple(commands)))
