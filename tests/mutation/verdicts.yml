# What a person says of the mutants that survived.  A key is the mutant's name as the
# run prints it; if its code changes, the name changes and it must be judged anew.
#   equivalent   no test could tell it from the code, and why
#   accepted     a test could, and nobody should write it, and why
#   test         it survived once; the test that kills it now

equivalent:
  "node/election/machine.py Election.__init__: self.state = LOOKING → pass": &start
    Start sets it before anything reads it
  "node/election/machine.py Election.__init__: self.decided_round = 0 → pass": &decide
    a decision sets it before an answer reads it
  "node/election/machine.py Election.__init__: self.decided_round = 0 → self.decided_round = -1": *decide
  "node/election/machine.py Election.__init__: self.decided_round = 0 → self.decided_round = 1": *decide
  "node/election/machine.py Election.__init__: self.started_ms = 0 → pass": *start
  "node/election/machine.py Election.__init__: self.started_ms = 0 → self.started_ms = 1": *start
  "node/election/machine.py Election.__init__: self.started_ms = 0 → self.started_ms = -1": *start
  "node/election/machine.py Election.__init__: self.agreed = False → pass": *start
  "node/election/machine.py Election.__init__: self.agreed = False → self.agreed = True": *start
  "node/election/machine.py Election.__init__: self.resend_ms = timeouts.resend_min_ms → pass": *start
  "node/election/machine.py Election.__init__: self.joined_older_round = False → self.joined_older_round = True": *start
  "node/election/machine.py Election.accept_designated_leader: self.decided_round = self.round → pass":
    the election that has just ended left the two equal

  "node/broadcast/agreement.py Agreement.__init__: self.own_acked_zxid = -1 → pass": &begin
    begin() sets it before the first proposal
  "node/broadcast/agreement.py Agreement.__init__: self.own_acked_zxid = -1 → self.own_acked_zxid = -2": *begin
  "node/broadcast/agreement.py Agreement.__init__: self.own_acked_zxid = -1 → self.own_acked_zxid = -0": *begin
  "node/broadcast/agreement.py Agreement._acked_zxids: learner.acked >= 0 and (not learner.observer) → learner.acked >= 1 and (not learner.observer)": &nothing
    acked is -1, or a zxid of an epoch that begins with 1
  "node/broadcast/agreement.py Agreement._acked_zxids: learner.acked >= 0 and (not learner.observer) → learner.acked > 0 and (not learner.observer)": *nothing
  "node/broadcast/agreement.py Agreement.acked: zxid <= learner.acked → zxid < learner.acked":
    an ACK that is repeated moves no mark, so nothing more is committed
  "node/broadcast/leader.py Leader._on_half_tick: -1 → -0": &acked
    no learner in broadcast has acked less than its NEWLEADER
  "node/broadcast/leader.py Leader._on_half_tick: -1 → -2": *acked
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.claim_half_tick = 0 → pass": &claim
    a claim sets it before anything reads it
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.claim_half_tick = 0 → self.claim_half_tick = 1": *claim
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.claim_half_tick = 0 → self.claim_half_tick = -1": *claim
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.last_zxid = 0 → pass": &ackepoch
    ACKEPOCH sets it before the sync is planned
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.last_zxid = 0 → self.last_zxid = -1": *ackepoch
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.last_zxid = 0 → self.last_zxid = 1": *ackepoch
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.last_packet_half_tick = 0 → self.last_packet_half_tick = -1": &linkup
    LinkUp sets it at once
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.last_packet_half_tick = 0 → self.last_packet_half_tick = 1": *linkup
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.last_packet_half_tick = 0 → pass": *linkup

  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.deadline = 0 → pass": *linkup
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.deadline = 0 → self.deadline = 1": *linkup
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.deadline = 0 → self.deadline = -1": *linkup
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.up_to_date_tick = 0 → pass": &uptodate
    UPTODATE sets it, and nobody else is asked for it
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.up_to_date_tick = 0 → self.up_to_date_tick = 1": *uptodate
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.up_to_date_tick = 0 → self.up_to_date_tick = -1": *uptodate
  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.logged = -1 → self.logged = -2":
    the ACK of NEWLEADER raises it before anything reads it
  "node/broadcast/learner.py Learner.__init__: self.epoch = 0 → self.epoch = 1":
    LEADERINFO sets it before anything reads it
  "node/broadcast/observer_master.py ObserverMaster.__init__: self.epoch = 0 → pass": &serve
    serve() sets it before the port opens
  "node/broadcast/observer_master.py ObserverMaster.__init__: self.epoch = 0 → self.epoch = -1": *serve
  "node/broadcast/observer_master.py ObserverMaster.half_tick: -1 → -2": &observers
    only followers can be overdue, and these are observers
  "node/broadcast/observer_master.py ObserverMaster.half_tick: 0 → 1": *observers

  "node/storage/snapshot.py snapshots_newer_than: (zxid_in(name) or 0) > zxid → (zxid_in(name) or -1) > zxid":
    a log is never truncated below 0, so snapshot.0 is never newer
  "node/storage/snapshot.py BodyReader._read_count: return -1 → return -7": &more
    any negative number means that more bytes are needed
  "node/storage/snapshot.py BodyReader._read_count: return -1 → return -2": *more
  "node/storage/snapshot.py BodyReader._read_session: return -1 → return -7": *more
  "node/storage/snapshot.py BodyReader._read_session: return -1 → return -2": *more
  "node/storage/snapshot.py BodyReader._read_acl: return -1 → return -7": *more
  "node/storage/snapshot.py BodyReader._read_acl: return -1 → return -2": *more
  "node/storage/snapshot.py BodyReader._read_acl: return -1 → return -7 #2": *more
  "node/storage/snapshot.py BodyReader._read_acl: return -1 → return -2 #2": *more
  "node/storage/snapshot.py BodyReader._buffer_end: return -1 → return -7": *more
  "node/storage/snapshot.py BodyReader._buffer_end: return -1 → return -2": *more
  "node/storage/snapshot.py BodyReader._read_acl: end = self._buffer_end(data, end) if end >= 0 else -1 → end = self._buffer_end(data, end) if end >= 0 else -2": *more
  "node/storage/snapshot.py BodyReader._buffer_end: return end if end <= len(data) else -1 → return end if end <= len(data) else -2": *more
  "node/storage/snapshot.py BodyReader.read: end < 0 → end < 1": &least
    an item is four bytes long or more, so no end is 0
  "node/storage/snapshot.py BodyReader.read: end < 0 → end <= 0": *least
  "node/storage/snapshot.py BodyReader._read_acl: end < 0 → end < 1": *least
  "node/storage/snapshot.py BodyReader._read_acl: end < 0 → end <= 0": *least
  "node/storage/snapshot.py BodyReader._read_acl: end = self._buffer_end(data, end) if end >= 0 else -1 → end = self._buffer_end(data, end) if end > 0 else -1": *least
  "node/storage/snapshot.py BodyReader._read_acl: end = self._buffer_end(data, end) if end >= 0 else -1 → end = self._buffer_end(data, end) if end >= 1 else -1": *least
  "node/storage/snapshot.py _body: count += 1 → count -= 1":
    a negative count is divisible by the same numbers
  "node/storage/store.py Store._remove_all_except: self.log.truncate(-1) → self.log.truncate(-0)":
    no log file begins with zxid 0
  "node/storage/store.py Store._remove_all_except: self.log.truncate(-1) → self.log.truncate(-2)":
    every zxid is greater than both
  "node/storage/store.py Store.__init__: self.synced_zxid = -1 → self.synced_zxid = -0":
    no ACK has a zxid below 0
  "node/storage/store.py Store.__init__: self._prewritten_zxid = -1 → self._prewritten_zxid = -2":
    no tree has a negative zxid
  "node/storage/txnlog.py TxnLog.__init__: self._write_offset = 0 → pass": &file
    the first record opens a file and sets it
  "node/storage/txnlog.py TxnLog.__init__: self._write_offset = 0 → self._write_offset = 1": *file
  "node/storage/txnlog.py TxnLog.__init__: self._write_offset = 0 → self._write_offset = -1": *file
  "node/storage/txnlog.py TxnLog.__init__: self._size = 0 → pass": *file
  "node/storage/txnlog.py TxnLog.__init__: self._size = 0 → self._size = 1": *file
  "node/storage/txnlog.py TxnLog.__init__: self._size = 0 → self._size = -1": *file
  "node/storage/txnlog.py count_whole_records: at + _RECORD_HEADER.size <= len(data) → at + _RECORD_HEADER.size < len(data)":
    it counts whole records, and a whole record's head is followed by an entry
  "node/storage/snapshot.py BodyReader.__init__: self._items_left = -1 → self._items_left = -2": &unknown
    any negative number means that it is not known yet
  "node/storage/snapshot.py BodyReader.__init__: self._entries_left = -1 → self._entries_left = -2": *unknown
  "node/storage/snapshot.py BodyReader.read: self._items_left = -1 → self._items_left = -2": *unknown
  "node/storage/snapshot.py BodyReader._read_acl: self._entries_left = -1 → self._entries_left = -2": *unknown

  "node/clients/connection.py Connection.__init__: self.sends_read_only_flag = False → pass":
    the greeting sets it before an answer reads it

  "node/tree/acl.py AclTable.restore: granted_perms |= entry.perms → pass":
    it is only slower; what the number does not grant is looked up in the list
  "node/tree/apply.py _apply_check: applied.path = _read_path(entry, at)[0] → applied.path = _read_path(entry, at)[1]":
    the path is read to refuse a record without one; nobody asks for it afterwards

  "node/broadcast/learner_handler.py LearnerHandler.__init__: self.accepted_epoch = 0 → self.accepted_epoch = -1":
    FOLLOWERINFO sets it before the epoch is named
  "node/clients/state.py ClientState.__init__: self.now_ms = 0 → pass":
    the first tick and the first bytes of a client set it
  "node/storage/snapshot.py BodyReader.__init__: self._entries_end = 0 → self._entries_end = 1":
    an ACL's count sets it before anything reads it
  "node/storage/snapshot.py BodyReader._buffer_end: len(data) - at < INT.size → len(data) - at <= INT.size": &follows
    more bytes always follow in a snapshot, so one byte later is soon enough
  "node/storage/snapshot.py BodyReader._read_nodes: size - end < _STAT_BYTES → size - end <= _STAT_BYTES": *follows
  "node/storage/snapshot.py BodyReader.read: self._items_left < 0 → self._items_left <= 0":
    0 has become -1 two lines above
  "node/storage/store.py Store.recover: data = b''.join(file_chunks(Tree(), 0)) → data = b''.join(file_chunks(Tree(), 1))":
    the bytes of a snapshot do not hold its zxid
  "node/storage/snappy.py decompress: len(data) - at < _LENGTH.size → len(data) - at <= _LENGTH.size":
    four bytes are a length without a block, which is cut off as well

  "node/shell/files.py Files.__init__: self._open_fd = -1 → self._open_fd = -2": &none
    any negative number means that no file is open
  "node/shell/files.py Files._close: self._open_fd = -1 → self._open_fd = -2": *none
  "node/shell/files.py Files._fd: name != self._open_name or self._open_fd < 0 → name != self._open_name or self._open_fd <= 0": &stdin
    0 is the standard input, never a file of ours
  "node/shell/files.py Files._fd: name != self._open_name or self._open_fd < 0 → name != self._open_name or self._open_fd < 1": *stdin
  "node/shell/files.py Files._close: self._open_fd >= 0 and self._open_name in names → self._open_fd > 0 and self._open_name in names": *stdin
  "node/shell/files.py Files._close: self._open_fd >= 0 and self._open_name in names → self._open_fd >= 1 and self._open_name in names": *stdin
  "node/shell/files.py Files.read: 0 → -1":
    a buffer does not change what is read
  "node/shell/files.py Files.rename: self._unsynced_names.discard(old) → pass":
    the name costs one more sync if it comes again, which it needs in any case

accepted:
  "node/storage/txnlog.py _read_records: len(buffer) - head < entry_max and start + len(buffer) < size → len(buffer) - head < entry_max or start + len(buffer) < size":
    it reads the file more often than necessary, with the same result
  "node/clients/connection.py constant: UNSENT_BYTES_MAX = 64 << 20 → UNSENT_BYTES_MAX = 64 << 19":
    a limit in memory that no client needs; half of it is as good
  "node/clients/outstanding.py OutstandingChanges.keep: self._undo_log = None → pass":
    the list of changes would grow until the next multi, which only costs memory
  "node/broadcast/learner.py Learner._on_sync_received: self.last_received_zxid = 0 → pass": &sync
    no leader sends a proposal before DIFF, TRUNC or SNAP
  "node/broadcast/learner.py Learner.__init__: self.last_received_zxid = 0 → pass": *sync
  "node/broadcast/learner.py Learner.__init__: self.last_received_zxid = 0 → self.last_received_zxid = -1": *sync
  "node/storage/txnlog.py _read_records: (disk.read(name, at, READ_CHUNK_BYTES + entry_max), at) → (disk.read(name, at, READ_CHUNK_BYTES - entry_max), at)":
    it reads the rest of the file at once, which only affects memory use
  "node/storage/store.py Store._write_tree: len(piece) >= WRITE_CHUNK_BYTES → len(piece) > WRITE_CHUNK_BYTES":
    how a snapshot is cut into writes only affects the size of a buffer
  "node/storage/txnlog.py constant: READ_CHUNK_BYTES = 1 << 20 → READ_CHUNK_BYTES = 2 << 20": &read
    how much is read at once only affects the size of a buffer
  "node/storage/txnlog.py constant: READ_CHUNK_BYTES = 1 << 20 → READ_CHUNK_BYTES = 1 << 21": *read
  "node/storage/txnlog.py constant: READ_CHUNK_BYTES = 1 << 20 → READ_CHUNK_BYTES = 1 << 19": *read
  "node/storage/snapshot.py constant: _GZIP_WBITS = 16 + zlib.MAX_WBITS → _GZIP_WBITS = 15 + zlib.MAX_WBITS":
    it reads all that Java writes but the largest window
  "node/storage/snappy.py constant: _BLOCK_MAX = 1 << 29 → _BLOCK_MAX = 1 << 28":
    a sanity limit; a test would need a block of 256 MiB
  "node/storage/snappy.py _read_varint: range(5) → range(4)":
    the fifth byte only occurs in blocks that the bound rejects
  "node/storage/snapshot_trigger.py constant: DEFAULT_SNAP_COUNT = 100000 → DEFAULT_SNAP_COUNT = 100001":
    a test would only repeat the number
  "node/storage/image.py constant: TRAILER_MAX = 256 → TRAILER_MAX = 257": &trailer
    it only refuses sooner what `finish` would refuse
  "node/storage/image.py ImageReader.feed: len(buffer) > TRAILER_MAX → len(buffer) >= TRAILER_MAX": *trailer
  "node/storage/image.py constant: NODES_PER_BATCH = 1024 → NODES_PER_BATCH = 1025":
    how an export is cut into pieces only affects the size of a buffer
  "node/storage/txnlog.py constant: ZERO_FILL_MAX_BYTES = 4 << 20 → ZERO_FILL_MAX_BYTES = 3 << 20":
    how much is filled at once only affects speed
  "node/storage/txnlog.py _read_records: len(buffer) - head < entry_max → len(buffer) - head <= entry_max":
    it reads the next piece one byte sooner, with the same result

test:
  "node/storage/txnlog.py torn_record: _RECORD_HEADER.pack(1, 2 * HEADER_BYTES) → _RECORD_HEADER.pack(1, 1 * HEADER_BYTES)": &log
    tests/node/storage/test_txnlog_limits.py
  "node/storage/txnlog.py TxnLog._begin: self.disk.truncate(name, 0) → pass": *log
  "node/storage/txnlog.py TxnLog._reserve: needed_bytes >= self._size → needed_bytes > self._size": *log
  "node/storage/store.py Store.adopt: self.drop_snapshot() → pass": &epochs
    tests/node/storage/test_store.py
  "node/storage/store.py Store._write_tree: disk.remove(temporary) → pass": *epochs
  "node/election/machine.py Election._start: self.ballots, self.decisions = ({}, {}) → pass": &machine
    tests/node/election/test_machine.py
  "node/election/machine.py Election._finalize: self.agreed = False → pass": *machine
  "node/election/machine.py Election._finalize: self.agreed = False → self.agreed = True": *machine
  "node/election/machine.py Election._on_vote: return effects → return []": *machine
  "node/election/machine.py Election._join_round: self.ballots = {} → pass": *machine
  "node/election/machine.py Election._finalize: now_ms = max((self.started_ms, *arrivals_ms)) → now_ms = min((self.started_ms, *arrivals_ms))": *machine
  "node/election/machine.py Election._finalize: now_ms - self.started_ms + self.timeouts.finalize_ms → now_ms - self.started_ms - self.timeouts.finalize_ms": *machine
  "node/election/machine.py constant: ROUNDS_AHEAD_MAX = 1 << 32 → ROUNDS_AHEAD_MAX = 1 << 33": *machine
  "node/election/machine.py constant: ROUNDS_AHEAD_MAX = 1 << 32 → ROUNDS_AHEAD_MAX = 1 << 31": *machine
  "node/election/machine.py constant: FINALIZE_WAIT_MS = 200 → FINALIZE_WAIT_MS = 199": *machine
  "node/election/machine.py constant: RESEND_MIN_MS = 200 → RESEND_MIN_MS = 201": *machine
  "node/election/machine.py constant: RESEND_MAX_MS = 60000 → RESEND_MAX_MS = 60001": *machine
  "node/broadcast/agreement.py Agreement._answer_syncs: self.pending_syncs and self.pending_syncs[0][0] <= zxid → self.pending_syncs and self.pending_syncs[0][1] <= zxid": &order
    tests/node/broadcast/test_leader_order.py
  "node/broadcast/agreement.py Agreement._answer_syncs: self.pending_syncs and self.pending_syncs[0][0] <= zxid → self.pending_syncs and self.pending_syncs[-1][0] <= zxid": *order
  "node/broadcast/effects.py constant: UPSTREAM = 0 → UPSTREAM = 1": *order
  "node/election/machine.py Election._on_vote: return effects → return [] #4": *machine
  "node/broadcast/leader.py Leader.__init__: limits.sync_limit + 1 → limits.sync_limit + 0": &leader
    tests/node/broadcast/test_leader.py
  "node/broadcast/leader.py Leader.send_up_to_date: learner.record_activity(self.half_ticks, self.limits) → pass": *leader
  "node/broadcast/leader.py Leader._on_half_tick: self.last_zxid_per_tick[0] → self.last_zxid_per_tick[1]": *leader
  "node/broadcast/learner.py Learner._receive: raise ProtocolViolation(f'packet type {batch.type} in discovery') → pass": &learner
    tests/node/broadcast/test_learner.py
  "node/broadcast/learner.py Learner._collect: self._check_order(proposals) → pass":
    tests/node/broadcast/test_learner_sync.py
  "node/broadcast/learner.py Learner._on_tree_received: self.silent_half_ticks = 0 → self.silent_half_ticks = 1": *learner
  "node/broadcast/learner.py Learner._on_half_tick: SetTimer('tick', self.limits.tick_ms // 2) → SetTimer('tick', self.limits.tick_ms * 2)": *learner
  "node/broadcast/learner.py Learner._on_half_tick: SetTimer('tick', self.limits.tick_ms // 2) → SetTimer('tick', self.limits.tick_ms // 3)": *learner
  "node/broadcast/learner.py Learner._on_leader_lost: after_ms = self.half_ticks * self.limits.tick_ms // 2 → after_ms = self.half_ticks // self.limits.tick_ms // 2": *learner
  "node/broadcast/learner.py Learner._on_leader_lost: after_ms = self.half_ticks * self.limits.tick_ms // 2 → after_ms = self.half_ticks * self.limits.tick_ms // 1": *learner
  "node/broadcast/learner_handler.py LearnerHandler.votes: return not self.observer and self.sid in quorum.voters → return not self.observer or self.sid in quorum.voters": *learner
  "node/storage/recovery.py recover: raise StorageError(f'log, zxid 0x{zxid:x}: {error}') from error → pass":
    tests/node/storage/test_recovery.py
  "node/storage/snapshot.py constant: NODES_PER_CHUNK = 256 → NODES_PER_CHUNK = 255":
    tests/node/storage/test_snapshot_limits.py
  "node/clients/auth.py digest_identities: bool(settings.super_digest) and identity.id == settings.super_digest → bool(settings.super_digest) or identity.id == settings.super_digest": &auth
    tests/node/clients/test_auth.py
  "node/clients/connection.py Latency.add: took_ms < self.min_ms or not self.count → not (took_ms < self.min_ms or not self.count)": *auth
  "node/clients/finish.py FinalProcessor.sync_done: conn.syncs_done += 1 → conn.syncs_done += 2": &service
    tests/node/clients/test_service.py
  "node/clients/service.py Service.disconnect: self.state.drop_pending(conn) → pass": *service
  "node/clients/handshake.py Handshaker.handshake: len(chunk) < 4 + length → len(chunk) < 3 + length":
    tests/node/clients/test_handshake.py
  "node/clients/prepare.py Preparer._accessible_node: raise Refused(Err.NO_AUTH) → pass":
    tests/node/clients/test_prepare_multi.py
  "node/clients/reads.py _missed_event: list_index == _CHILD_LIST and node.pzxid > since_zxid → list_index == _CHILD_LIST and node.pzxid >= since_zxid": &reads
    tests/node/clients/test_service_reads.py
  "node/clients/reads.py _path_and_watch: length < 0 or at >= len(body) → length < 0 or at > len(body)": *reads
  "node/tree/apply.py _paths_to_delete: return read(CloseSessionTxn, entry, at)[0].paths → return ()":
    tests/node/tree/test_apply.py
  "node/tree/watches.py constant: 1 → 2": &watches
    tests/node/tree/test_watches.py
  "node/tree/watches.py constant: 4 → 5": *watches
  "node/tree/watches.py Watches.has: any((watcher in self.tables[kind].get(path, {}) for kind in kinds)) → all((watcher in self.tables[kind].get(path, {}) for kind in kinds))": *watches
  "node/tree/znodes.py constant: TTL_OWNER_BASE = -(1 << 56) → TTL_OWNER_BASE = -(1 << 55)": *watches
  "node/broadcast/effects.py constant: UPSTREAM = 0 → UPSTREAM = -1": *learner
  "node/broadcast/learner_handler.py leader_info_packet: version = PROTOCOL_VERSION.to_bytes(4, 'big') → version = PROTOCOL_VERSION.to_bytes(5, 'big')": *leader
  "node/broadcast/learner_handler.py timed_out_learners: learner.up_to_date_tick < since → learner.up_to_date_tick <= since": *leader
  "node/clients/state.py ClientState.queue_reply: conn.last_zxid = zxid → pass": *service
  "node/storage/txnlog.py torn_record: _RECORD_HEADER.pack(1, 2 * HEADER_BYTES) + b'\\x01' * HEADER_BYTES → _RECORD_HEADER.pack(1, 2 * HEADER_BYTES) - b'\\x01' * HEADER_BYTES": *log
  "node/storage/snappy.py _read_varint: block[at] < 128 → block[at] < 127":
    a literal of 127 bytes
  "node/storage/snapshot.py BodyReader._read_nodes: not 0 <= length <= length_max → not -1 <= length <= length_max":
    a path that is null

  "node/shell/files.py Files.replace: durable.sync(fd) → pass": &life
    tests/node/durability/test_real_files.py
  "node/shell/files.py Files.rename: self._sync_directory_entry(new) → pass": *life
  "node/shell/files.py Files.remove: self._sync_directory_entry(name) → pass": *life
  "node/shell/files.py Files.truncate: durable.sync(fd) → pass": *life
  "node/shell/files.py Files.__init__: self._directory_synced = False → self._directory_synced = True": *life
  "node/system/durable.py make_folder: sync_directory_entry(folder) → pass": *life
  "node/storage/txnlog.py TxnLog._begin: self.disk.truncate(name, 0) → pass": *life
  "node/storage/txnlog.py TxnLog._begin: self.disk.sync(name) → pass": *life
  "node/storage/txnlog.py TxnLog._flush: self.disk.sync(self._name) → pass": *life
  "node/storage/store.py Store.recover: self._run_or_fail(partial(disk.sync, name)) → pass": *life
  "node/storage/store.py Store._discard_after: self.snap_disk.remove(name) → pass": *life
  "node/storage/recovery.py recover: log_disk.remove(empty_logs) → pass": *life
  "node/system/durable.py write_at: offset += written → pass": &durable
    tests/node/shell/test_durable.py
  "node/system/durable.py write_at: offset += written → offset -= written": *durable
  "node/system/durable.py _has_entries: return any(folder.iterdir()) → return all(folder.iterdir())": *durable
  "node/system/durable.py _has_entries: return True → return not True": *durable
  "node/system/durable.py _has_entries: return True → return False": *durable
  "node/shell/files.py Files._sync_directory_entry: self._unsynced_names.discard(name) → pass": *durable
  "node/shell/files.py Files._sync_directory_entry: self._directory_synced = True → pass": *durable
  "node/shell/files.py Files._sync_directory_entry: self._directory_synced = True → self._directory_synced = False": *durable
  "node/shell/files.py Files.replace: 438 → 437": *durable
  "node/shell/files.py Files.replace: 438 → 439": *durable
  "node/shell/files.py Files._fd: self._open_fd = os.open(path, _WRITE_FLAGS, 438) → self._open_fd = os.open(path, _WRITE_FLAGS, 439)": *durable
  "node/shell/files.py Files._fd: self._open_fd = os.open(path, _WRITE_FLAGS, 438) → self._open_fd = os.open(path, _WRITE_FLAGS, 437)": *durable
  "node/shell/files.py Files.sync: self._on_synced((time.perf_counter() - start_s) * 1000) → self._on_synced((time.perf_counter() - start_s) // 1000)": &took
    tests/node/shell/test_files.py
  "node/shell/files.py Files.sync: self._on_synced((time.perf_counter() - start_s) * 1000) → self._on_synced((time.perf_counter() + start_s) * 1000)": *took
  "node/shell/files.py Files.sync: self._on_synced((time.perf_counter() - start_s) * 1000) → self._on_synced((time.perf_counter() - start_s) * 1001)": *took
  "node/shell/files.py Files.sync: self._on_synced((time.perf_counter() - start_s) * 1000) → self._on_synced((time.perf_counter() - start_s) * 999)": *took
  "node/shell/files.py Files.remove: self._close({name}) → pass": &open
    tests/node/storage/test_files.py
  "node/shell/files.py Files.close: self._close({self._open_name}) → pass": *open
  "node/shell/files.py Files._fd: self.close() → pass": *open
