"""Breadth-first search of every state that three servers can reach within bounds.

The search starts from a serving ensemble. Messages on a connection stay in order. The
search explores every choice of which connection delivers next, and of when a disk sync,
write, power cut or restart happens. Timeouts fire only when nothing else can happen,
and the election's finalize timer only when no vote is in flight.

Each (server state, event) transition is computed once and cached, so most steps are
dictionary look-ups. Any counterexample found is a shortest one.
"""

import pickle
from collections import deque
from collections.abc import Iterator
from typing import NamedTuple

from node.wire.quorum import PacketType
from simulator.checkers.violation import Violation
from tests.simulator.exhaustive.server import SIDS, Disk, Output, Server, fingerprint

ROUNDS_MAX = 4  # election rounds; the search stops at later ones
SID_PAIRS = [
    (sender, receiver) for sender in SIDS for receiver in SIDS if sender != receiver
]
PAIR_INDEX = {pair: index for index, pair in enumerate(SID_PAIRS)}
Queues = tuple[tuple[int, ...], ...]  # event numbers, by wire


class Budget(NamedTuple):
    """How many more writes, crashes and restarts the search may inject."""

    writes: int = 0
    crashes: int = 0
    restarts: int = 0


class World(NamedTuple):
    servers: tuple[int, ...]  # state numbers
    votes: Queues = ((),) * len(SID_PAIRS)
    packets: Queues = ((),) * len(SID_PAIRS)
    links: frozenset[tuple[int, int]] = frozenset()  # learner, leader
    shown: tuple[int, ...] = ()  # the longest history that clients could see
    leaders: frozenset[tuple[int, int]] = frozenset()  # epoch, sid
    budget: Budget = Budget()


class Move(NamedTuple):
    before: World  # without the message that is delivered
    sid: int
    event: int


class Outcome(NamedTuple):
    states: int
    histories: set[tuple[int, ...]]  # shown in the states where nothing more happens


def replace_at(items: tuple, index: int, item) -> tuple:
    return (*items[:index], item, *items[index + 1 :])


def spend_budget(world: World, kind: str) -> World:
    remaining = getattr(world.budget, kind) - 1
    return world._replace(budget=world.budget._replace(**{kind: remaining}))


class Search:
    """The state search; without `all_vote_orders`, votes have one fixed order."""

    def __init__(self, *, all_vote_orders: bool) -> None:
        self.all_vote_orders = all_vote_orders
        self.servers: list[Server] = []
        self.pickled_servers: list[bytes] = []
        self.state_number_by_fingerprint: dict[object, int] = {}
        self.down_state_numbers: dict[tuple[int, Disk], int] = {}
        self.events: list[tuple] = []
        self.event_numbers: dict[tuple, int] = {}
        self.steps: dict[tuple[int, int], tuple[int, Output]] = {}
        self.current_move = (0, 0)  # sid and event, for the last line of a trace

    def run(self, budget: Budget) -> Outcome:
        """Visit every reachable state; raise Violation with a trace for a bad one."""
        start = self._serving_ensemble()._replace(budget=budget)
        parents = {hash(start): None}  # by 64-bit hash, to save memory
        queue = deque([start])
        histories = set()
        while queue:
            world = queue.popleft()
            if self._max_round(world) > ROUNDS_MAX:
                continue
            try:
                successors = list(self._successors(world))
                if not successors:
                    self._check_end(world)
                    histories.add(world.shown)
            except Violation as violation:
                trace = self._format_trace(parents, hash(world))
                raise Violation(f"{violation}, after: {trace}") from None
            for step, after in successors:
                if (key := hash(after)) not in parents:
                    parents[key] = hash(world), step
                    queue.append(after)
        return Outcome(len(parents), histories)

    def _serving_ensemble(self) -> World:
        world = World(tuple(self._down_state_number(sid, Disk()) for sid in SIDS))
        for sid in SIDS:
            world = self._apply_move(Move(world, sid, self._event("boot")))
        while moves := self._moves(world):
            world = self._apply_move(moves[0])
        return world

    def _max_round(self, world: World) -> int:
        peers = [self.servers[state].peer for state in world.servers]
        return max((peer.election.round for peer in peers if peer), default=0)

    def _format_trace(self, parents: dict, key: int) -> str:
        steps = [self.current_move]
        while parents[key] is not None:
            key, step = parents[key]
            steps.append(step)
        return "; ".join(self._describe(*step) for step in reversed(steps))

    def _describe(self, sid: int, number: int, *remark: str) -> str:
        event = self.events[number]
        name = PacketType(event[2]).name if event[0] == "packet" else event[0]
        return " ".join((f"n{sid}", name, *remark))

    # --- numbered states and events ---------------------------------------------

    def _event(self, *event) -> int:
        if event not in self.event_numbers:
            self.event_numbers[event] = len(self.events)
            self.events.append(event)
        return self.event_numbers[event]

    def _state_number(self, server: Server) -> int:
        key = fingerprint(server)
        if key not in self.state_number_by_fingerprint:
            self.state_number_by_fingerprint[key] = len(self.servers)
            self.servers.append(server)
            self.pickled_servers.append(pickle.dumps(server))
        return self.state_number_by_fingerprint[key]

    def _down_state_number(self, sid: int, disk: Disk) -> int:
        if (sid, disk) not in self.down_state_numbers:
            self.down_state_numbers[sid, disk] = self._state_number(Server(sid, disk))
        return self.down_state_numbers[sid, disk]

    def _server(self, world: World, sid: int) -> Server:
        return self.servers[world.servers[sid - 1]]

    def _step(self, move: Move) -> tuple[int, Output]:
        key = move.before.servers[move.sid - 1], move.event
        if key not in self.steps:
            server = pickle.loads(self.pickled_servers[key[0]])
            output = Output()
            server.step(self.events[move.event], output)
            self.steps[key] = self._state_number(server), output
        return self.steps[key]

    # --- what can happen next ---------------------------------------------------

    def _successors(self, world: World) -> Iterator[tuple[tuple, World]]:
        for move in self._moves(world):
            self.current_move = move.sid, move.event
            yield self.current_move, self._apply_move(move)
            if world.budget.crashes:
                output = self._step(move)[1]
                for disk, count in output.crash_points[:-1]:
                    after = self._send(move.before, move.sid, output.sent[:count])
                    step = *self.current_move, "and crashes in mid-step"
                    yield step, self._crash(after, move.sid, disk)
        for sid in SIDS:
            server = self._server(world, sid)
            if world.budget.crashes and server.peer:
                step = sid, self._event("crash")
                yield step, self._crash(world, sid, server.disk())

    def _moves(self, world: World) -> list[Move]:
        moves = list(self._deliveries(world, "votes"))
        if moves and not self.all_vote_orders:
            moves = moves[:1]
        else:
            moves += self._deliveries(world, "packets")
            moves += self._local_moves(world)
        moves = moves or list(self._timeouts(world))
        for sid in SIDS:
            server = self._server(world, sid)
            if world.budget.writes and server.listening and server.peer.serving:
                moves.append(
                    Move(spend_budget(world, "writes"), sid, self._event("write"))
                )
            if world.budget.restarts and not server.peer:
                moves.append(
                    Move(spend_budget(world, "restarts"), sid, self._event("boot"))
                )
        return moves

    def _deliveries(self, world: World, kind: str) -> Iterator[Move]:
        queues = getattr(world, kind)
        for pair_index, queue in enumerate(queues):
            if queue:
                before = world._replace(
                    **{kind: replace_at(queues, pair_index, queue[1:])}
                )
                yield Move(before, SID_PAIRS[pair_index][1], queue[0])

    def _local_moves(self, world: World) -> Iterator[Move]:
        for sid in SIDS:
            server = self._server(world, sid)
            leader = server.dialed_sid
            if server.effects_after_sync:
                yield Move(world, sid, self._event("fsync"))
            if server.finalizing and not any(world.votes):
                yield Move(world, sid, self._event("timer", "finalize"))
            is_leader_listening = leader and self._server(world, leader).listening
            if is_leader_listening and not world.packets[PAIR_INDEX[sid, leader]]:
                linked_world = world._replace(links=world.links | {(sid, leader)})
                accepted_world = self._apply_move(
                    Move(linked_world, leader, self._event("link up", sid))
                )
                yield Move(accepted_world, sid, self._event("link up", 0))

    def _timeouts(self, world: World) -> Iterator[Move]:
        for sid in SIDS:
            server = self._server(world, sid)
            peer = server.peer
            if server.dialed_sid:
                yield Move(world, sid, self._event("refused"))
            elif server.listening:
                if not (peer.serving and peer.role.has_synced_quorum(peer.role.quorum)):
                    yield Move(world, sid, self._event("give up"))
            elif peer and not peer.role:
                yield Move(world, sid, self._event("timer", "resend"))

    # --- what a step does to the world ------------------------------------------

    def _apply_move(self, move: Move) -> World:
        state, output = self._step(move)
        servers = replace_at(move.before.servers, move.sid - 1, state)
        return self._send(move.before._replace(servers=servers), move.sid, output.sent)

    def _send(self, world: World, sid: int, sent: list[tuple]) -> World:
        for kind, receiver, *content in sent:
            if kind == "vote":
                world = self._send_vote(world, sid, receiver, *content)
            elif kind == "close":
                world = self._close_link(world, sid, receiver)
            elif kind == "leads":
                world = check_leader(world, sid, *content)
            elif kind == "shows":
                world = check_visible_history(world, sid, *content)
            else:
                world = self._send_packet(world, sid, receiver, kind, *content)
        return world

    def _send_vote(self, world: World, sid: int, receiver: int, notification) -> World:
        vote = self._event("vote", sid, notification)
        queue = world.votes[PAIR_INDEX[sid, receiver]]
        if not self._server(world, receiver).peer or queue[-1:] == (vote,):
            return world  # it is lost, or repeats the vote before it
        votes = replace_at(world.votes, PAIR_INDEX[sid, receiver], (*queue, vote))
        return world._replace(votes=votes)

    def _send_packet(
        self, world: World, sid: int, receiver: int, kind: str, *content
    ) -> World:
        if (sid, receiver) in world.links:
            event = self._event(kind, sid, *content)
        elif (receiver, sid) in world.links:
            event = self._event(kind, 0, *content)
        else:
            return world
        queue = (*world.packets[PAIR_INDEX[sid, receiver]], event)
        return world._replace(
            packets=replace_at(world.packets, PAIR_INDEX[sid, receiver], queue)
        )

    def _close_link(self, world: World, sid: int, other: int) -> World:
        world = self._send_packet(world, sid, other, "link down")
        return world._replace(
            packets=replace_at(world.packets, PAIR_INDEX[other, sid], ()),
            links=world.links - {(sid, other), (other, sid)},
        )

    def _crash(self, world: World, sid: int, disk: Disk) -> World:
        """Cut the power: everything in flight from or to the server is lost."""
        for other in set(SIDS) - {sid}:
            out, inbound_index = PAIR_INDEX[sid, other], PAIR_INDEX[other, sid]
            endpoints = [
                n for n in world.packets[out] if self.events[n][0] == "link down"
            ]
            world = world._replace(
                votes=replace_at(replace_at(world.votes, out, ()), inbound_index, ()),
                packets=replace_at(world.packets, out, tuple(endpoints)),
            )
            world = self._close_link(world, sid, other)
        servers = replace_at(world.servers, sid - 1, self._down_state_number(sid, disk))
        return spend_budget(world._replace(servers=servers), "crashes")

    # --- the guarantees ---------------------------------------------------------

    def _check_end(self, world: World) -> None:
        """Check that in a terminal state, every running server serves all writes."""
        for sid in SIDS:
            server = self._server(world, sid)
            if not server.peer:
                continue
            if not server.peer.serving:
                raise Violation(f"Liveness: n{sid} is stuck")
            if not tuple(server.tree) == server.disk().log == world.shown:
                raise Violation(
                    f"Durability: n{sid} ends with {_hex(server.tree)} in memory and"
                    f" {_hex(server.disk().log)} on disk, not {_hex(world.shown)}"
                )


def check_leader(world: World, sid: int, tree: tuple[int, ...], epoch: int) -> World:
    """Check that an epoch has one leader, and the newest has all visible writes."""
    if any(leader_epoch == epoch for leader_epoch, _ in world.leaders):
        raise Violation(f"Leadership: n{sid} is the second leader of epoch {epoch}")
    newest = all(leader_epoch < epoch for leader_epoch, _ in world.leaders)
    if newest and len(tree) < len(world.shown):
        raise Violation(f"PrimaryIntegrity: n{sid} leads without {_hex(world.shown)}")
    return world._replace(leaders=world.leaders | {(epoch, sid)})


def check_visible_history(world: World, sid: int, tree: tuple[int, ...]) -> World:
    """Of any two histories that clients see, one is a prefix of the other."""
    shorter, longer = sorted((tree, world.shown), key=len)
    if longer[: len(shorter)] != shorter:
        raise Violation(f"TotalOrder: n{sid} serves {_hex(tree)}: {_hex(world.shown)}")
    return world._replace(shown=longer)


def _hex(zxids) -> str:
    return f"[{', '.join(f'{zxid:#x}' for zxid in zxids)}]"
