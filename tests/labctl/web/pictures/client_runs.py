"""Runs about clients, for the tests of their picture in Python and in a browser."""

TWO_MASTERS = (
    "up",
    "do --client A --node 1 'create -e /master A'",
    "cut client:A",
    "do --client A 'get /master'",
    "wait no-sessions",
    "do --client B 'create -e /master B'",
)
QUEUE = (
    "up",
    "do --client A 'create /lock' 'create -e -s /lock/n- A'",
    "do --client B 'create -e -s /lock/n- B' 'get -w /lock/n-0000000000'",
    "do --client C 'create -e -s /lock/n- C' 'get -w /lock/n-0000000001' 'ls /lock'",
)
STALE_READ = (
    "up --patient",
    "do --client A --node 1 'create /x old'",
    "hold 'leader->1' --from COMMIT",
    "do --client B --node 3 'set /x new'",
    "do --client A 'get /x'",
)
# Ten clients in a queue, and twenty znodes.
CROWD = (
    "up",
    "do --client A 'create /lock' 'create /jobs' 'create -e -s /lock/n-'",
    "do --client A " + " ".join(f"'create /jobs/j{n} {n}'" for n in range(8)),
    *(
        f"do --client {name} 'create -e -s /lock/n-' 'get -w /lock/n-{place:010}'"
        for place, name in enumerate("BCDEFGHIJ")
    ),
)
