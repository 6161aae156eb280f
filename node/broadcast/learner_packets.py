"""The leader's handling of packets other than ACK from a synchronized learner."""

from itertools import zip_longest

from node.broadcast import effects as do
from node.broadcast.agreement import Agreement
from node.wire.errors import ProtocolViolation
from node.wire.quorum import Batch, PacketType, unpack_request, unpack_touches

SYNC_OP = 9  # the client's `sync`, the one request that is not a transaction


def handle_packets(link: int, batch: Batch, agreement: Agreement) -> list[do.Effect]:
    """Handle a batch of packets; ProtocolViolation if a learner may not send them."""
    match batch.type:
        case PacketType.REQUEST:
            return _on_requests(link, batch, agreement)
        case PacketType.PING:
            return [do.Touch(link, unpack_touches(data)) for _, data in batch.pairs]
        case PacketType.REVALIDATE:
            return [
                do.Revalidate(link, *session)
                for _, data in batch.pairs
                for session in unpack_touches(data).items()
            ]
        case kind:
            raise ProtocolViolation(f"packet type {kind} from a learner")


def _on_requests(link: int, batch: Batch, agreement: Agreement) -> list[do.Effect]:
    """Prepare writes as a batch; a `sync` waits for the outstanding proposals.

    A `sync` does not wait for the writes in the same batch. The learner's queue keeps
    each client's requests in order.
    """
    packets = zip_longest(batch.pairs, batch.authinfos)
    requests = [unpack_request(data, ids) for (_, data), ids in packets]
    writes = [request for request in requests if request.op != SYNC_OP]
    effects: list[do.Effect] = [do.Prepare(link, writes)] if writes else []
    for _ in range(len(requests) - len(writes)):
        effects += agreement.sync(link)
    return effects
