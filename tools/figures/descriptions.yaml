# The text alternative inside each figure's file.
votes:
  en: >-
    The leader n2 crashes. n1 and n3 each vote for themselves. n1 hears n3's better vote
    and adopts it, so n3 has two of three votes and leads.
  zh: leader n2 宕机。n1 和 n3 先各投自己。n1 收到 n3 更优的选票后改投 n3，n3 得到三票中的两票，成为 leader。
write:
  en: >-
    Client A sends set x=1 to n1, which forwards it to the leader n2. n2 sends a
    PROPOSAL to both followers. Once n1 and n2 have it on disk, n2 sends COMMIT, and A
    gets OK. The slow n3 has it only later.
  zh: 客户端 A 把 set x=1 发给 n1，n1 转发给 leader n2。n2 向两个 follower 发出 PROPOSAL。n1 和 n2 落盘后，n2 发出 COMMIT，A 收到 OK。较慢的 n3 之后才落盘。
phases:
  en: >-
    The new leader n3 and its follower n1 go through three phases. In discovery they
    agree on epoch 2. In synchronization n3 sends DIFF and NEWLEADER, and n1
    acknowledges. Only then does broadcast begin, with the first PROPOSAL.
  zh: 新 leader n3 和 follower n1 经历三个阶段。发现阶段商定 epoch 2；同步阶段 n3 发出 DIFF 和 NEWLEADER，n1 回复 ACK；之后才进入广播阶段，发出第一个 PROPOSAL。
two-leaders:
  en: >-
    A partition cuts off the leader n2, so its PROPOSAL for A's write reaches nobody. n1
    and n3 elect n3. Until n2 steps down both lead, but only n3 has a majority and can
    commit.
  zh: 网络分区隔开了 leader n2，它为 A 的写入发出的 PROPOSAL 无人收到。n1 和 n3 选出 n3。在 n2 卸任之前两者都是 leader，但只有 n3 拥有多数派，能够提交。
inform:
  en: >-
    Client A writes through the observer n4, which forwards the write to the leader.
    PROPOSAL, ACK and COMMIT pass only between the leader and its followers. The
    observer gets one INFORM, and answers A.
  zh: 客户端 A 通过 observer n4 写入，n4 转发给 leader。PROPOSAL、ACK 和 COMMIT 只在 leader 和 follower 之间传递。observer 只收到一条 INFORM，然后回复 A。
takeover:
  en: >-
    A creates /master and is then cut off, which it sees only as a connection loss. Its
    session expires, /master is deleted, and B creates it. A learns that it is no longer
    the master only when it reconnects and is told SESSION_EXPIRED.
  zh: A 创建 /master 后断网，它只看到连接丢失。它的会话过期，/master 被删除，B 创建成功。直到重连时收到 SESSION_EXPIRED，A 才知道自己已不是 master。
watch:
  en: >-
    B sets a watch on /master and waits. A deletes /master, and ZooKeeper sends B one
    notification, which uses the watch up. B then creates /master.
  zh: B 在 /master 上设置 watch 后等待。A 删除 /master，ZooKeeper 给 B 发一次通知，watch 随之失效。B 接着创建 /master。
stale-read:
  en: >-
    B sets x to new and gets OK. The COMMIT reaches n1 late. In between, A reads x on n1
    and gets old.
  zh: B 把 x 改为 new，收到 OK。COMMIT 迟迟才到 n1。在此期间，A 从 n1 读 x，得到 old。
sync:
  en: >-
    B sets x to new. A reads old on n1, and then sends sync, which n1 passes to the
    leader. The leader's answer arrives after the late COMMIT, so A's next read returns
    new.
  zh: B 把 x 改为 new。A 在 n1 上读到 old，于是发出 sync，n1 把它转给 leader。leader 的应答排在迟到的 COMMIT 之后，A 再读就得到 new。
lost-request:
  en: >-
    A's request to create a znode is lost. A sees a connection loss and tries again.
    There is one znode.
  zh: A 创建 znode 的请求丢失。A 看到连接丢失，于是重试。最终有一个 znode。
lost-reply:
  en: >-
    A's request creates a znode, but the reply is lost. A sees a connection loss and
    tries again. There are two znodes.
  zh: A 的请求创建了 znode，但回复丢失。A 看到连接丢失，于是重试。最终有两个 znode。
ensemble:
  en: >-
    Clients A and B each ask a different server to create /master. All three servers
    hold the same tree, in which /master is A. So A gets OK, and B gets NODE_EXISTS.
  zh: 客户端 A 和 B 分别请不同的服务器创建 /master。三台服务器保存同一棵树，其中 /master 是 A。因此 A 收到 OK，B 收到 NODE_EXISTS。
ports:
  en: >-
    Each of three servers has three ports. Clients connect to 2181, 2182 or 2183. Both
    followers connect to port 2889 of the leader n2. Every pair of servers exchanges
    votes on the ports 3888 to 3890.
  zh: 三台服务器各有三个端口。客户端连接 2181、2182 或 2183。两个 follower 连接 leader n2 的 2889。服务器两两之间通过 3888 到 3890 交换选票。
majorities:
  en: >-
    n1 and n3 are a majority that has a change on disk. n1 and n2 are a majority that
    elects the next leader. n1 is in both.
  zh: n1 和 n3 是已把修改写入磁盘的多数派，n1 和 n2 是选出下一任 leader 的多数派。n1 同属两者。
logs:
  en: >-
    Three pairs of logs. DIFF: the follower lacks the last two entries, and gets them.
    TRUNC: it has an entry that the leader lacks, and drops it. SNAP: it is too far
    behind, and gets the whole tree.
  zh: 三对日志。DIFF：follower 缺少最后两条，leader 补发。TRUNC：follower 多出一条 leader 没有的，把它删掉。SNAP：follower 落后太多，leader 发送整棵树。
epoch-first:
  en: >-
    After step 2, n2 has X and currentEpoch 1, n3 has Y and currentEpoch 2, and n1 has
    neither and currentEpoch 2. If votes compare only zxids, n2 leads and commits X;
    then n3 leads, and X is lost. If they compare the epoch first, n1 leads, and X is
    dropped without ever being committed.
  zh: 第 2 步之后，n2 有 X，currentEpoch 为 1；n3 有 Y，currentEpoch 为 2；n1 两者都没有，currentEpoch 为 2。只比 zxid 时，n2 当选并提交 X，随后 n3 当选，X 丢失。先比 epoch 时，n1 当选，X 从未提交就被丢弃。
sides:
  en: >-
    A partition splits five servers. n1 and n2 are two of five: they have no leader, and
    refuse client A. n3, n4 and n5 are a majority, and commit client B's write.
  zh: 网络分区把五台服务器分成两侧。n1 和 n2 只有两台，没有 leader，拒绝客户端 A。n3、n4、n5 是多数派，提交了客户端 B 的写入。
session-states:
  en: >-
    A client's three states. Connected, it may act as the master. When the connection
    breaks it is disconnected, and must stop. If it reconnects in time, it is connected
    again; if too late, its session has expired.
  zh: 客户端的三种状态。已连接时可以履行 master 的职责；连接断开后必须停止。及时重连则回到已连接，重连太晚则会话已过期。
lock-queue:
  en: >-
    A holds the lock with the lowest number. B watches A's znode, and C watches B's.
    When A deletes its znode, only B is notified and takes the lock; C waits on.
  zh: A 的序号最小，持有锁。B 监听 A 的 znode，C 监听 B 的。A 删除自己的 znode 后，只有 B 收到通知并获得锁，C 继续等待。
fencing:
  en: >-
    The master A writes to a database with token 1, and then pauses. B becomes the
    master and writes with token 2. A wakes up and writes with token 1, which the
    database refuses.
  zh: master A 带着令牌 1 写数据库，随后卡住。B 成为 master，带着令牌 2 写入。A 醒来后仍带着令牌 1 写入，被数据库拒绝。
reconfig:
  en: >-
    n1 and n2 are a majority of the old three voters. n3, n4 and n5 are a majority of
    the new five. They share no server, so the change needs a majority of each list.
  zh: n1 和 n2 是旧名单三台中的多数派，n3、n4、n5 是新名单五台中的多数派。两者没有交集，所以变更需要新旧名单各自的多数派。
