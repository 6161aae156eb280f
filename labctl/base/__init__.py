"""What every group needs, and what knows nothing of a lab.

console/    prints lines by their role, as text or JSON
i18n/       the messages, in English and Chinese; `diagnosis/` has its own
system/     files, ports, processes and the clock
usercode/   reads a student's Python file, and puts its failures into words
errors.py   `LabError` and the exit codes
shipped.py  finds the bundled `node/`, `simulator/` and `conf/`
"""
