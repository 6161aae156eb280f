"""The commands, and the programs that run them.

commands/  declares each command and its options, and calls the group that does the work
reports/   the results of `status`, `why`, `ls`, `runs` and other questions

`run.py` is the entry point of a terminal, `browser.py` of a tab, `ide.py` of a
debugger, and `check_worker.py` of `grade --run-code`.
"""
