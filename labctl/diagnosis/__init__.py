"""Diagnoses anyone's ZooKeeper, with or without a lab.

doctor/    `doctor` checks configuration files, data folders and this machine
logs/      `read` explains the logs of servers and clients
archives/  opens the zip and tar files that hold them
i18n/      their messages
"""
