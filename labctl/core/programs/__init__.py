"""`labctl run`: the user's own programs, as named clients that can be broken.

    command ──▶ keeper ──▶ program ──▶ relay ──▶ servers
                   ├─ its output ─▶ log, recording    ▲
                   └─ "that connection is mine" ──────┘

Each program has a keeper, a background process that lives as long as the program. A
command asks the keeper to act, and then narrates the recording until the consequences
are over.

The servers record a session under the name in its handshake. The keeper's relays write
the program's name there. If the program connects straight to a server, that server asks
the keeper first, and writes the name itself.
"""
