"""The commands: one module for each topic of the help.

Every start of labctl loads all of these modules, so a handler imports what it needs in
its own body.
"""

from importlib import import_module

# In the order in which the help lists their commands.
MODULES = "site admin classroom code data faults inspecting lifecycle timeline".split()


def load() -> None:
    """Run the declarations of all built-in commands."""
    for name in MODULES:
        import_module(f"{__name__}.{name}")
