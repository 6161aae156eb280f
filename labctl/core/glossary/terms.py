"""The glossary's terms, with their themes, aliases and references."""

from collections.abc import Mapping
from typing import NamedTuple


class Term(NamedTuple):
    """A glossary entry; its texts are `heading.NAME` and `term.NAME`."""

    aliases: str  # split at commas; Chinese ones too
    source_file: str  # in this project
    reference: str  # a class or method of Apache ZooKeeper, or a paper
    related: str  # split at spaces


Theme = Mapping[str, Term]

_PAPER = "Junqueira, Reed, Serafini: Zab (DSN 2011)"
_ZOOKEEPER_PAPER = "Hunt, Konar, Junqueira, Reed: ZooKeeper (USENIX ATC 2010)"
_CORRECTNESS_PAGE = "docs/course/why-correct.md"
_FLE = "FastLeaderElection.java"
_LEADER, _LEARNER = "Leader.java", "Learner.java"
_HANDLER = "LearnerHandler.java"
_ELECTION, _VOTE = "node/election/machine.py", "node/rules.py"
_LEADER_PY, _LEARNER_PY = "node/broadcast/leader.py", "node/broadcast/learner.py"
_SYNC, _PACKETS = "node/broadcast/sync.py", "node/wire/quorum.py"

BASIC_TERMS: Theme = {
    "ZooKeeper": Term(
        "zk", "node/peer.py", _ZOOKEEPER_PAPER, "consensus znode service-discovery"
    ),
    "consensus": Term("共识", _LEADER_PY, _PAPER, "quorum Zab"),
    "client": Term(
        "客户端", "node/clients/service.py", "ClientCnxn.java", "session stale-read"
    ),
    "failover": Term(
        "fail-over,故障转移,故障切换", _ELECTION, _FLE, "election rule no-quorum"
    ),
    "no-quorum": Term(
        "no quorum,no majority,没有多数派", _LEADER_PY, _LEADER, "majority disaster"
    ),
    "durability": Term(
        "data loss,持久性",
        "node/broadcast/agreement.py",
        _PAPER,
        "committed ghost disaster",
    ),
    "disaster": Term(
        "disaster recovery,backup,灾难恢复,备份",
        "node/storage/recovery.py",
        "FileTxnSnapLog.java",
        "durability membership",
    ),
    "single-system-image": Term(
        "single system image,单一系统映像,单一视图",
        "node/clients/service.py",
        "ZooKeeperServer.processConnectRequest",
        "stale-read session",
    ),
    "scaling": Term("扩展性", _LEADER_PY, _LEADER, "observer even"),
    "sites": Term(
        "data center,机房,数据中心",
        "node/members/quorum.py",
        "QuorumMaj.java",
        "even observer",
    ),
    "Raft": Term(
        "Paxos,etcd",
        _LEADER_PY,
        "Ongaro, Ousterhout: Raft (USENIX ATC 2014)",
        "Zab epoch",
    ),
    "CAP": Term(
        "CP,CAP theorem,CAP 定理",
        "node/members/quorum.py",
        "Gilbert, Lynch 2002",
        "partition stale-read",
    ),
    "state-machine-replication": Term(
        "state-machine replication,state machine replication,replicated state machine,"
        "状态机复制,复制状态机",
        _LEADER_PY,
        _CORRECTNESS_PAGE,
        "consensus invariant",
    ),
    "invariant": Term(
        "correctness,不变式,正确性",
        _VOTE,
        _CORRECTNESS_PAGE,
        "liveness durability Raft",
    ),
    "liveness": Term(
        "safety,safety and liveness,活性", _ELECTION, _CORRECTNESS_PAGE, "invariant FLP"
    ),
    "FLP": Term(
        "FLP impossibility,partial synchrony,FLP 不可能定理,部分同步",
        _ELECTION,
        _CORRECTNESS_PAGE,
        "liveness CAP",
    ),
    "exercise": Term(
        "练习", "labctl/classroom/student.py", "docs/course/exercises.md", "consensus"
    ),
}

ENSEMBLE_TERMS: Theme = {
    "ensemble": Term(
        "cluster,集群", "node/config/config.py", "QuorumPeerConfig.java", "quorum"
    ),
    "quorum": Term(
        "法定人数,仲裁", "node/members/quorum.py", "QuorumMaj.java", "majority even"
    ),
    "majority": Term(
        "过半,多数派", "node/members/quorum.py", "QuorumMaj.java", "quorum even"
    ),
    "voter": Term(
        "participant,投票者,投票服务器,投票节点",
        "node/config/config.py",
        "QuorumPeer.java",
        "observer quorum",
    ),
    "leader": Term(
        "master,主节点,领导者,LEADING", _LEADER_PY, _LEADER, "follower epoch"
    ),
    "follower": Term(
        "从节点,跟随者,追随者,FOLLOWING",
        _LEARNER_PY,
        "Follower.java",
        "leader observer",
    ),
    "observer": Term("观察者,OBSERVING", _LEARNER_PY, "Observer.java", "INFORM voter"),
    "learner": Term("学习者", _LEARNER_PY, _LEARNER, "follower observer"),
    "sid": Term("id,server id,服务器编号", _VOTE, "QuorumPeer.java", "myid rule"),
    "myid": Term("", "node/config/config.py", "QuorumPeerConfig.java", "sid dataDir"),
    "even": Term(
        "even ensemble,odd,how many servers,two servers,two nodes,"
        "偶数,奇数,几台,多少台",
        "node/members/quorum.py",
        "QuorumMaj.java",
        "majority",
    ),
    "standalone": Term(
        "mode: standalone,单机,单机模式",
        "node/config/config.py",
        "QuorumPeerMain.java",
        "quorum",
    ),
    "membership": Term(
        "members,成员",
        "node/members/membership.py",
        "QuorumPeer.java",
        "voter reconfig",
    ),
    "reconfig": Term(
        "reconfiguration,joint majority,重配置,联合多数派",
        "node/broadcast/reconfig.py",
        "Shraer, Reed, Malkhi, Junqueira: Dynamic Reconfiguration (USENIX ATC 2012)",
        "membership majority",
    ),
    "LOOKING": Term("寻找", "node/peer.py", "QuorumPeer.java", "election"),
    "election": Term(
        "FLE,fast leader election,FastLeaderElection,选举,快速选举",
        _ELECTION,
        _FLE,
        "vote rule round",
    ),
    "vote": Term("ballot,选票,投票", _VOTE, "Vote.java", "rule notification"),
    "rule": Term("order of votes,规则,比较", _VOTE, _FLE, "vote zxid epoch sid"),
    "notification": Term("通知", "node/wire/notification.py", _FLE, "vote round"),
    "round": Term(
        "electionEpoch,logical clock,轮次", _ELECTION, _FLE, "epoch election"
    ),
    "finalize": Term("finalizeWait,200 ms,等待", _ELECTION, _FLE, "election"),
    "join": Term("no coup,加入", _ELECTION, _FLE, "election leader"),
    "dialing": Term(
        "connection,拨号,连接",
        "node/shell/election_port.py",
        "QuorumCnxManager.java",
        "sid",
    ),
}

ZAB_TERMS: Theme = {
    "Zab": Term("atomic broadcast,原子广播", _LEADER_PY, _PAPER, "discovery broadcast"),
    "epoch": Term("term,纪元,任期", "node/zxid.py", _PAPER, "acceptedEpoch zxid"),
    "acceptedEpoch": Term(
        "promise,承诺", "node/storage/epochfiles.py", "QuorumPeer.java", "epoch"
    ),
    "currentEpoch": Term(
        "peerEpoch", "node/storage/epochfiles.py", "QuorumPeer.java", "acceptedEpoch"
    ),
    "phase": Term(
        "phases,阶段",
        "node/peer.py",
        _PAPER,
        "election discovery synchronization broadcast",
    ),
    "discovery": Term(
        "discovery phase,发现,发现阶段",
        _LEADER_PY,
        _PAPER,
        "FOLLOWERINFO LEADERINFO ACKEPOCH",
    ),
    "synchronization": Term(
        "sync phase,synchronization phase,同步,同步阶段",
        _SYNC,
        _PAPER,
        "DIFF TRUNC SNAP",
    ),
    "broadcast": Term(
        "broadcast phase,广播,广播阶段", _LEADER_PY, _PAPER, "PROPOSAL ACK COMMIT"
    ),
    "two-phase-commit": Term(
        "two-phase commit,two phase commit,2PC,两阶段提交,二阶段提交",
        _LEADER_PY,
        _PAPER,
        "broadcast ACK Raft",
    ),
    "FOLLOWERINFO": Term("OBSERVERINFO", _PACKETS, _HANDLER, "discovery LEADERINFO"),
    "LEADERINFO": Term("", _PACKETS, _HANDLER, "epoch ACKEPOCH"),
    "ACKEPOCH": Term("", _PACKETS, _HANDLER, "acceptedEpoch"),
    "DIFF": Term("", _SYNC, _HANDLER, "TRUNC SNAP"),
    "TRUNC": Term("truncate,截断", _SYNC, _HANDLER, "ghost DIFF"),
    "SNAP": Term("", _SYNC, _HANDLER, "snapshot DIFF"),
    "NEWLEADER": Term("", _PACKETS, _LEADER, "UPTODATE currentEpoch"),
    "UPTODATE": Term("", _PACKETS, _LEARNER, "NEWLEADER"),
    "PROPOSAL": Term("propose,提案", _LEADER_PY, _LEADER, "ACK COMMIT"),
    "ACK": Term("确认", _LEARNER_PY, "SendAckRequestProcessor.java", "fsync COMMIT"),
    "COMMIT": Term("提交", "node/broadcast/agreement.py", _LEADER, "committed ACK"),
    "INFORM": Term("", _LEADER_PY, _LEADER, "observer COMMIT"),
    "PING": Term("heartbeat,心跳", _LEADER_PY, _HANDLER, "syncLimit session"),
    "REQUEST": Term("请求", _LEARNER_PY, "FollowerRequestProcessor.java", "PROPOSAL"),
    "SYNC": Term("sync()", _LEADER_PY, "Leader.processSync", "stale-read"),
}

HISTORY_TERMS: Theme = {
    "zxid": Term("transaction id,事务编号", "node/zxid.py", "ZxidUtils.java", "epoch"),
    "transaction": Term(
        "txn,create2,事务", "node/wire/txn.py", "PrepRequestProcessor.java", "zxid log"
    ),
    "log": Term(
        "transaction log,日志", "node/storage/txnlog.py", "FileTxnLog.java", "fsync"
    ),
    "snapshot": Term(
        "fuzzy snapshot,快照,模糊快照",
        "node/storage/snapshot.py",
        "FileSnap.java",
        "log SNAP",
    ),
    "size-limit": Term(
        "1 mb,1mb,more than 1 mb,znode size,too large,too big,larger znode,"
        "太大,大小限制,超过 1 MB",
        "node/settings.py",
        "BinaryInputArchive.java",
        "znode snapshot",
    ),
    "slow-writes": Term(
        "slow write,slow writes,writes are slow,zookeeper is slow,latency,"
        "写入慢,写入很慢,延迟,很慢,变慢",
        "node/shell/storage.py",
        "FileTxnLog.java",
        "fsync pause group-commit",
    ),
    "purge": Term(
        "autopurge,disk space,delete the log,delete log,delete the snapshot,"
        "delete snapshot,version-2,清理,可以删,删除日志,删日志,删快照,磁盘空间",
        "node/storage/purge.py",
        "PurgeTxnLog.java",
        "snapshot log recovery",
    ),
    "fsync": Term("fdatasync,落盘", "node/shell/storage.py", "FileTxnLog.java", "ACK"),
    "group-commit": Term(
        "batch,组提交", "node/storage/txnlog.py", "SyncRequestProcessor.java", "fsync"
    ),
    "committed": Term(
        "agreed,已提交", "node/broadcast/agreement.py", _PAPER, "majority ghost"
    ),
    "ghost": Term("doomed,uncommitted,未提交,幽灵", _SYNC, _PAPER, "TRUNC committed"),
    "dataDir": Term(
        "dataLogDir,version-2,数据目录",
        "node/config/config.py",
        "QuorumPeerConfig.java",
        "log snapshot",
    ),
    "recovery": Term(
        "restart,恢复",
        "node/storage/recovery.py",
        "FileTxnSnapLog.java",
        "snapshot log",
    ),
}

CLIENT_TERMS: Theme = {
    "znode": Term("node,节点", "node/tree/znodes.py", "DataTree.java", "version"),
    "session": Term(
        "会话", "node/clients/session.py", "SessionTrackerImpl.java", "ephemeral tick"
    ),
    "ephemeral": Term(
        "ephemeralOwner,临时节点,临时 znode",
        "node/tree/znodes.py",
        "DataTree.java",
        "session",
    ),
    "container-znode": Term(
        "container znode,container node,容器节点,容器 znode",
        "node/clients/cleaner.py",
        "ContainerManager.java",
        "TTL-znode ephemeral",
    ),
    "TTL-znode": Term(
        "TTL,TTL znode,TTL node,TTL 节点",
        "node/clients/cleaner.py",
        "ContainerManager.java",
        "container-znode ephemeral",
    ),
    "sequential": Term(
        "顺序节点,顺序 znode",
        "node/clients/prepare.py",
        "PrepRequestProcessor.java",
        "znode",
    ),
    "watch": Term(
        "watcher,监听",
        "node/tree/watches.py",
        "WatchManager.java",
        "znode persistent-watch",
    ),
    "persistent-watch": Term(
        "persistent watch,persistent watches,recursive watch,addWatch,"
        "持久 watch,持久监听,永久监听",
        "node/tree/watches.py",
        "AddWatchMode.java",
        "watch",
    ),
    "service-discovery": Term(
        "service discovery,service registry,服务发现,服务注册,服务注册与发现,注册中心",
        "node/tree/znodes.py",
        _ZOOKEEPER_PAPER,
        "ephemeral watch",
    ),
    "lock": Term(
        "distributed lock,lock lost,lost lock,lock held twice,分布式锁,锁",
        "node/clients/session.py",
        "SessionTrackerImpl.java",
        "session ephemeral sequential fencing",
    ),
    "herd-effect": Term(
        "herd,herd effect,thundering herd,羊群效应,惊群",
        "node/tree/watches.py",
        "WatchManager.java",
        "watch lock sequential",
    ),
    "version": Term(
        "compare-and-set,版本",
        "node/clients/prepare.py",
        "PrepRequestProcessor.java",
        "znode multi",
    ),
    "multi": Term(
        "多操作", "node/tree/apply.py", "MultiOperationRecord.java", "version"
    ),
    "ACL": Term("权限", "node/tree/acl.py", "ZooKeeperServer.checkACL", "znode"),
    "stale-read": Term(
        "stale read,旧读,过时读",
        "node/clients/reads.py",
        "FinalRequestProcessor.java",
        "SYNC",
    ),
    "linearizable": Term(
        "linearizability,线性一致,线性一致性",
        "node/clients/service.py",
        "Herlihy, Wing 1990",
        "SYNC sequential-consistency",
    ),
    "sequential-consistency": Term(
        "sequential consistency,sequentially consistent,顺序一致,顺序一致性",
        "node/clients/reads.py",
        "Lamport 1979",
        "linearizable client-order stale-read",
    ),
    "client-order": Term(
        "FIFO client order,client order,客户端 FIFO 顺序,客户端顺序",
        "node/clients/service.py",
        "CommitProcessor.java",
        "sequential-consistency single-system-image",
    ),
    "four-letter-words": Term(
        "4lw,四字命令", "node/admin/words.py", "FourLetterCommands.java", "session"
    ),
}

FAILURE_TERMS: Theme = {
    "tick": Term("tickTime", "node/settings.py", "QuorumPeer.java", "syncLimit"),
    "initLimit": Term("", "node/settings.py", "QuorumPeer.java", "syncLimit tick"),
    "syncLimit": Term(
        "stalled,集群停滞", "node/settings.py", "QuorumPeer.java", "tick PING"
    ),
    "partition": Term(
        "unplug,网络分区,分区",
        "node/faults/link_faults.py",
        _PAPER,
        "split-brain quorum",
    ),
    "split-brain": Term("split brain,脑裂", _LEADER_PY, _PAPER, "quorum epoch"),
    "crash": Term("kill,崩溃", "node/storage/recovery.py", _PAPER, "recovery"),
    "pause": Term(
        "stall,GC,GC pause,gc pause,long gc,暂停,GC 停顿",
        "node/broadcast/limits.py",
        _LEARNER,
        "syncLimit fencing",
    ),
    "fencing": Term(
        "fencing token,隔离,隔离令牌,防护令牌",
        _LEARNER_PY,
        _LEARNER,
        "epoch split-brain lock",
    ),
    "clock": Term(
        "时钟", "node/broadcast/limits.py", "SessionTrackerImpl.java", "tick"
    ),
    "FIFO": Term("order,顺序", "node/shell/quorum_port.py", _PAPER, "Zab"),
}

OPERATIONS_TERMS: Theme = {
    "ports": Term(
        "端口", "node/config/config.py", "QuorumPeerConfig.java", "cannot-connect"
    ),
    "cannot-connect": Term(
        "", "node/clients/service.py", "ClientCnxn.java", "ports no-quorum session"
    ),
    "monitoring": Term(
        "监控", "node/admin/metrics.py", "ServerMetrics.java", "four-letter-words"
    ),
    "security": Term("TLS,加密,认证", "node/tls/settings.py", "X509Util.java", "ACL"),
    "rolling-restart": Term(
        "upgrade,升级", "node/peer.py", "QuorumPeer.java", "recovery failover"
    ),
    "memory": Term("内存", "node/tree/znodes.py", "DataTree.java", "size-limit pause"),
}

THEMES: Mapping[str, Theme] = {
    "basics": BASIC_TERMS,
    "ensemble": ENSEMBLE_TERMS,
    "zab": ZAB_TERMS,
    "history": HISTORY_TERMS,
    "clients": CLIENT_TERMS,
    "trouble": FAILURE_TERMS,
    "operations": OPERATIONS_TERMS,
}
TERMS: Theme = {name: term for theme in THEMES.values() for name, term in theme.items()}

# The terms that each exercise shows, split at spaces.
_TERMS_OF_EXERCISE = {
    "first-quorum": "consensus leader election join follower voter",
    "kill-leader": "rule failover epoch Raft sid",
    "no-majority": "quorum no-quorum LOOKING",
    "even-numbers": "majority even sites",
    "disk-loss": "disaster snapshot SNAP",
    "lone-write": "ghost TRUNC",
    "ambiguous-write": "committed",
    "paused-holder": "fencing",
    "held-commit": "stale-read single-system-image linearizable FIFO SYNC"
    " sequential-consistency",
    "network-split": "split-brain CAP",
    "paused-leader": "syncLimit pause tick",
    "observers": "scaling observer INFORM learner",
    "reconfig": "reconfig membership",
    "rolling-restart": "recovery rolling-restart",
    "session-expiry": "session ephemeral service-discovery",
    "two-increments": "version",
    "herd-effect": "watch lock herd-effect",
}
_ELECTION_TERMS = "vote notification round finalize".split()
_HANDSHAKE_TERMS = """
    Zab discovery dialing acceptedEpoch currentEpoch initLimit
    FOLLOWERINFO LEADERINFO ACKEPOCH NEWLEADER UPTODATE
""".split()
_WRITE_TERMS = "PROPOSAL ACK COMMIT REQUEST transaction log fsync".split()
# The commands that show a term in the lab.
EXPERIMENTS: Mapping[str, tuple[str, ...]] = {
    **{
        term: (f"ex start {exercise}",)
        for exercise, terms in _TERMS_OF_EXERCISE.items()
        for term in terms.split()
    },
    **dict.fromkeys(_ELECTION_TERMS, ("kill leader", "votes")),
    **dict.fromkeys(_HANDSHAKE_TERMS, ("kill 1", "start 1 -vv")),
    **dict.fromkeys(_WRITE_TERMS, ('do "create /w 1"', "log")),
    "ZooKeeper": ("play",),
    "durability": ("kill all", "start all"),
    **dict.fromkeys(("broadcast", "two-phase-commit"), ('do -v "create /a 1"', "log")),
    "synchronization": ("kill 3", 'do "create /b 1"', "start 3"),
    "partition": ("partition leader / rest", "heal --all"),
    "PING": ("pause leader", "resume all"),
    "client": ('do --node 1 "create /c 1"',),
    "dataDir": ("log",),
    "zxid": ('do "create /d 1"', "log"),
    "ensemble": ("config 1",),
    "znode": ('do "create /e 1" "ls /"',),
    "crash": ("kill leader",),
    "exercise": ("ex ls",),
    "ports": ("config 1",),
    "monitoring": ("status",),
    "phase": ("status", "restart 1 -vv"),
    "myid": ("config 1",),
    "DIFF": ("kill 1", 'do "create /f 1"', "start 1"),
    "group-commit": ("load --clients 8 --for 1s", "log"),
    "slow-writes": (
        "disk followers --fsync-delay 200ms",
        'do "create /s 1"',
        "heal --all",
    ),
    "sequential": ('do "create -s /job- a" "create -s /job- b"',),
    "multi": ("do \"multi 'create /m 1' 'create /m/a 2'\"",),
    "clock": ("clock leader +1h", "status", "heal --all"),
    "cannot-connect": ("kill followers", "status", "start all"),
}
