"""Starts a lab, breaks it, and explains what happened.

It imports nothing of the classroom, the web or the diagnosis. Each of its packages
imports only those below it.

execution/   parses a command line, and runs its handler
operations/  up, down, start, stop, kill, pause, wipe, wait, add, swap
deploy/      `render`: a lab as files for Compose, Swarm, Kubernetes or systemd
programs/    `run`: the user's own programs, their faults and their stories
clients/     the lab's clients: shell, load, histories and their checkers
faults/      partition, cut, hold, delay, disk, clock, step, chaos
debugger/    pdb on the servers of a simulated lab
simlab/      runs commands on a simulated lab, and keeps its state
lab/         a running lab: its status, event streams and saved recordings
runtimes/    processes, containers, Swarm, Kubernetes, the simulator; Java servers
config/      a lab's description: topology, config files, active faults
narration/   events as sentences: `why`, `votes`, `log`, the clients' stories
glossary/    `explain`
events/      recordings, the kinds of fault, the cluster's state and its verdict
files/       LABCTL_HOME: a lab's files, its lock, and what labctl may delete
"""
