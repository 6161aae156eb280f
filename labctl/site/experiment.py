"""The lab on which a reader experiments beside a chapter."""

from labctl.site import link


def experiment_link(fragment: str) -> str:
    """Return a picture's link with the usual timeouts.

    The text needs `--patient` for real servers, whose time runs while one reads.
    """
    lab = link.parse(fragment)
    commands = (
        command._replace(args=tuple(arg for arg in command.args if arg != "--patient"))
        for command in lab.commands
    )
    return str(lab._replace(commands=tuple(commands)))
