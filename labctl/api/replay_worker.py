"""The process in which `code check --real` runs a student's file with kazoo."""

import json
import logging
import os
import pickle
import sys

from labctl.api.lab import Lab
from labctl.classroom.assignments.recipes.real import director


def main() -> None:
    """Read a Job from standard input, and write its Outcome to the job's file."""
    logging.disable(logging.CRITICAL)
    job = pickle.load(sys.stdin.buffer)  # noqa: S301  (from our parent process)
    with Lab(3, "process", settings=director.LAB_SETTINGS, together=True) as lab:
        stuck_after_s = job.stuck_after_s or director.STUCK_AFTER_S
        outcome = director.perform(job.plan, job.source, lab, stuck_after_s)
        job.result_path.write_text(json.dumps(outcome), encoding="utf-8")


if __name__ == "__main__":
    try:
        main()
    except Exception as error:  # noqa: BLE001  (the parent shows this line)
        sys.stderr.write(f"{type(error).__name__}: {error}\n")
        sys.stderr.flush()
    os._exit(0)  # a hung client's threads would keep the process alive
