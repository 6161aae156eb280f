"""The command model: how a command is declared, parsed, explained and run.

The commands themselves are declared in `labctl.cli.commands`.
"""
