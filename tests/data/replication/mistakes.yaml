# By run of the check, then by kind of mistake: a text of right/zab.txt, and its replacement.
three servers:
  message-early: ['lab.send(sid, "DIFF")', pass]
  message-repeated: [self.followers.add(sid), 'lab.send(sid, "DIFF")']
  wrong-report: ['"ACKEPOCH", lab.current_epoch', '"ACKEPOCH", epoch']
  wrong-epoch: ['"NEWLEADER", self.epoch', '"NEWLEADER", 7']
  follower-serves-early: [self.has_history = True, self.lab.serve(self.epoch)]
  epoch-not-new: [values()) + 1, values())]
  promise-unsaved: [lab.save_accepted_epoch(epoch), pass]
  promise-repeated: ['"ACKEPOCH", -1', '"ACKEPOCH", lab.current_epoch']
  epoch-early: ['"ACKEPOCH", lab.current_epoch, lab.last_zxid)', '"ACKEPOCH", lab.current_epoch, lab.last_zxid); lab.save_current_epoch(epoch)']
  epoch-unsaved: [lab.save_current_epoch(self.epoch), pass]
  leader-unanswered: [epoch < lab.accepted_epoch, epoch <= lab.accepted_epoch]
  ackleader-unsent: ['self.lab.send("ACKLEADER")', pass]
  no-leader: [self.is_majority(self.reported), 'False']
  left-out: ['self.lab.send(sid, "UPTODATE")', self.lab.disconnect(sid)]
  follower-unanswered: ['self.lab.send(sid, "UPTODATE")', pass]
  leader-serves-early: ['self.phase = "synchronization"', 'self.phase = "broadcast"; lab.save_current_epoch(self.epoch); lab.serve(self.epoch)']
three of four:
  few-reports: [2 * len(servers) >, 2 * len(servers) >=]
  few-promises: [self.is_majority(self.promised), 'True']
one write after another:
  ack-early: [self.unacked.append(txn.zxid), 'self.lab.send("ACK", txn.zxid)']
  commit-unlogged: [self.lab.append(txn), self.lab.append(txn); self.commit(), not self.is_majority(holders), 'False']
  apply-uncommitted: [self.uncommitted.append(txn), self.lab.apply(txn)]
  apply-unlogged: [self.lab.append(txn), pass]
  txn-repeated: [self.lab.apply(txn), self.lab.apply(txn); self.lab.apply(txn)]
  never-proposed: ['self.lab.send(sid, "PROPOSAL", txn)', pass]
  never-appended: ["self.lab.append(txn)\n        self.unacked", self.unacked]
  never-acked: [self.unacked.append(txn.zxid), pass]
  never-committed: [self.commit(), pass]
  commit-unsent: ['self.lab.send(sid, "COMMIT", txn.zxid)', pass]
  never-applied: [self.uncommitted.append(txn), pass]
the leader's disk is slow:
  commit-early: [if last >= txn.zxid, if last >= txn.zxid or sid == self.lab.me]
a follower misses writes:
  history-incomplete: [if txn.zxid > shared, if False]
  history-uncommitted: ['lab.send(sid, "COMMIT", txn.zxid)', pass]
  history-unapplied: [while self.uncommitted, while self.has_history and self.uncommitted]
  history-not-durable: [' or self.durable < self.history_end', '']
  repair-skipped: [self.lab.install_snapshot(), pass]
  proposal-repeated: [txn.zxid > shared, txn.zxid >= shared]
  proposal-skipped: [txn.zxid > shared, txn.zxid > shared + 1]
  txn-skipped: [self.uncommitted.append(txn), 'self.uncommitted += [txn] * (self.has_history or len(self.unacked) > 1)']
writes commit while the history is on its way:
  commit-unproposed: ['for sid in self.followers:', 'for sid in self.on_disk:']
the old leader has a write of its own:
  wrong-diff: ['"TRUNC", shared', '"DIFF"']
  wrong-trunc: ['"TRUNC", shared', '"TRUNC", 0']
  repair-unasked: [self.lab.truncate(zxid), self.lab.truncate(0)]
a follower has a newer epoch:
  newer-follower: ['(current_epoch, last_zxid) > (lab.current_epoch, lab.last_zxid)', last_zxid > lab.last_zxid]
a promise is repeated:
  promise-counted-twice: [current_epoch != -1, 'True']
a leader offers an older epoch:
  promise-lowered: [epoch < lab.accepted_epoch, 'False']
  older-leader: [lab.disconnect(), 'lab.send("ACKEPOCH", -1, lab.last_zxid)']
a follower returns with a write in flight:
  ack-undone: ['self.on_disk.pop(sid, None)', pass, 'self.on_disk[sid] = 0', 'self.on_disk.setdefault(sid, 0)']
a follower returns before the leader's fsync:
  stale-snap: [self.lab.apply(txn), txn.zxid & 1 and self.lab.apply(txn), 'lab.send(sid, "TRUNC", shared)', 'lab.send(sid, "SNAP")']
it leads a follower that joins:
  java-commit: ['lab.send(sid, "COMMIT", txn.zxid)', 'lab.send(sid, "COMMIT", shared)']
  java-newleader: ['lab.send(sid, "COMMIT", txn.zxid)', pass]
it joins a Java leader:
  java-ack: [self.has_history = True, 'self.has_history = True; self.unacked = []']
