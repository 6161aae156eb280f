"""The results of commands: tables, replays, explanations."""
