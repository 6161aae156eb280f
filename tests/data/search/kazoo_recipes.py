"""Drives a recipe of kazoo. Usage: kazoo_recipes.py CONNECT NAME RECIPE."""

import sys

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry

connect, name, recipe = sys.argv[1:]
zk = KazooClient(connect, timeout=4)
zk.start(timeout=60)
again = KazooRetry(max_tries=-1)

if recipe == "lock":
    lock = zk.Lock("/lock", name)
    while not again(lock.acquire):
        pass
    print("ENTER")
    input()
    print("LEAVE")
    again(lock.release)
else:
    counter = zk.Counter("/count")
    again(lambda: counter.value)
    counter += 1
print("DONE")
input()
