"""Draws the requests and the faults of a search."""

CLIENTS = "ABC"


def request(rng, name):
    """Return a request in the words of `do`. Only its owner touches an `/e-…` znode."""
    own, shared = f"/q/e-{name}{rng.randrange(2)}", f"/q/s{rng.randrange(2)}"
    watched = rng.choice([shared, "/q", f"/q/e-{rng.choice(CLIENTS)}0"])
    requests = {
        f"create -e {own}": 3,
        f"delete {own}": 1,
        f"create {shared}": 2,
        f"set {rng.choice([shared, '/q'])} v": 3,
        f"delete {shared}": 1,
        f"{rng.choice(['get', 'stat', 'ls'])} -w {watched}": 6,
    }
    return rng.choices([*requests], [*requests.values()])[0]


def server_fault(rng, seconds):
    node = rng.choice(["leader", "leader", "1", "2", "3"])
    timed = f"--for {rng.choice(seconds)}s"
    return rng.choice(
        [
            f"kill {node}",
            f"restart {node}",
            f"pause {node} {timed}",
            f"partition {node} / rest",
            f"partition {node} / rest {timed}",
            "kill followers",
            "hold 'leader->follower:1' --from COMMIT",
        ]
    )


def client_fault(rng, name, seconds):
    target, timed = f"client:{name}", f"--for {rng.choice(seconds)}s"
    return rng.choice(
        [
            f"cut {target} {timed}",
            f"expire {target}",
            f"disconnect {target}",
            f"disconnect {target} --crash",
            f"cut {target} --lose {rng.choice(['request', 'reply'])}",
            f"hold {target} --messages events {timed}",
        ]
    )
