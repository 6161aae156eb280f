"""A candidate in a leader election; README.md has the task.

labctl run A,B,C -- python3 election.py "{connect}" "{name}"
"""

import queue
import sys

from kazoo.client import KazooClient

connect, name = sys.argv[1:]

# kazoo calls watches and listeners in its own threads, where they must not block.
# So they only put their news into this queue.
news = queue.SimpleQueue()

zk = KazooClient(hosts=connect, timeout=4)
zk.start()
zk.add_listener(news.put)  # gets KazooState.LOST when the session has expired
zk.retry(zk.ensure_path, "/election")  # repeats the call until it gets a reply

# Your code: join the line, with zk.create(…).

while True:
    # Your code: find your place, watch with watch=news.put, and print your role.
    print("LEADER")
    news.get()
