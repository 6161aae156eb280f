"""`labctl run`: the user's own programs, as named clients that can be broken.

    command ──▶ keeper ──▶ program ──▶ relay ──▶ servers
                   └─ its output ─▶ log, recording

Each program has a keeper, a background process that lives as long as the program. The
keeper's relays write the program's name into every handshake, so the servers record all
its sessions under that name. A command acts, and then narrates the recording until the
consequences are over.
"""
