"""Reads zoo.cfg and the dynamic configuration files; `config.py` is the entry point."""
