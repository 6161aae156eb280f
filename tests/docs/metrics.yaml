# What becomes of each of Java ZooKeeper's metrics here.  docs/reference/metrics.md is made of it.
# Names are mntr's without `zk_`; a summary's without avg_, min_, max_, cnt_, sum_, p99_.
intro:
  - |
    The names match ZooKeeper's, so its dashboards work with our servers. `mntr` puts `zk_` in front of them and reports a time or a size as five lines (`avg_`, `min_`, `max_`, `cnt_`, `sum_`). For Prometheus, `zoo.cfg` opens a port:

    ```properties
    metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    metricsProvider.httpPort=7000
    ```

    With `metricsProvider.httpsPort` and the [`metricsProvider.ssl.*` stores](settings.md), metrics are served over TLS.

    On either port, a time or a size has quantiles, `_count` and `_sum`, and the usual process metrics are exported: `process_cpu_seconds_total`, `process_resident_memory_bytes`, `process_open_fds` and so on. The port accepts any host name, including a service's or a proxy's; so does the AdminServer, for commands that only report status.
  - |
    名称与 ZooKeeper 相同，因此它的仪表盘也能显示我们的服务器。`mntr` 在前面加上 `zk_`，并把时间或大小写成五行（`avg_`、`min_`、`max_`、`cnt_`、`sum_`）。`zoo.cfg` 可以为 Prometheus 打开一个端口：

    ```properties
    metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    metricsProvider.httpPort=7000
    ```

    设置 `metricsProvider.httpsPort` 和 [`metricsProvider.ssl.*` 的密钥库、信任库](settings.zh.md)后，指标通过 TLS 提供。

    在这两个端口上，时间或大小有分位数、`_count` 和 `_sum`；进程本身的指标与其他 exporter 一样：`process_cpu_seconds_total`、`process_resident_memory_bytes`、`process_open_fds` 等。这个端口可以用任何名称访问，包括服务名和代理名；AdminServer 中只说明服务器状态的命令也一样。

outro:
  - "Java's other metrics are missing, mostly because our server has no JVM, reply cache or queues between threads. [An index](../../tests/docs/metrics.yaml) gives the reason for each, under `missing`."
  - "Java 的其他指标没有提供，多半是因为本服务器没有 JVM、应答缓存和线程之间的队列。每项指标的原因见[索引](../../tests/docs/metrics.yaml)中的 `missing`。"

ours:
  version: ["the ZooKeeper version that clients check, and our own", "客户端查看的版本号，以及本项目的版本号"]
  server_state: ["leader, follower, observer, standalone or read-only", "leader、follower、observer、standalone 或 read-only"]
  peer_state: ["its role in the ensemble, and the phase", "它在集群中的角色和所处阶段"]
  quorum_size: ["servers that vote", "参与投票的服务器数"]
  uptime: ["ms since startup", "启动以来的毫秒数"]
  leader_uptime: ["ms since it became leader; leader only", "成为 leader 以来的毫秒数；仅 leader"]
  learners: ["servers connected to the leader; leader only", "与 leader 相连的服务器数；仅 leader"]
  synced_followers: ["followers that are in sync with it; leader only", "已与它同步的 follower 数；仅 leader"]
  synced_observers: ["observers that are in sync with it; on a leader or an observer master", "已与它同步的 observer 数；leader，或为其服务的 follower"]
  synced_non_voting_followers: ["0: a server without a vote counts as an observer; leader only", "0：没有投票权的都算作 observer；仅 leader"]
  pending_syncs: ["syncs waiting for a commit; leader only", "等待提交的 sync 数；仅 leader"]
  last_proposal_size: ["bytes of the last transaction proposed; leader only", "最近一个提案事务的字节数；仅 leader"]
  min_proposal_size: ["the smallest of them", "其中最小的"]
  max_proposal_size: ["the largest of them", "其中最大的"]
  num_alive_connections: ["client connections", "客户端连接数"]
  global_sessions: ["sessions known to the whole ensemble", "整个集群都知道的会话数"]
  local_sessions: ["sessions known only to this server", "只有本服务器知道的会话数"]
  outstanding_requests: ["writes and syncs in flight", "进行中的写请求和 sync 数"]
  packets_received: ["requests since startup or the last srst", "自启动或上次 srst 以来收到的请求数"]
  packets_sent: ["replies and events since then", "自那时以来发出的应答和事件数"]
  avg_latency: ["ms from a request to its reply, on average", "从请求到应答的毫秒数：平均值"]
  min_latency: ["the minimum", "最小值"]
  max_latency: ["the maximum", "最大值"]
  znode_count: ["znodes", "znode 数"]
  ephemerals_count: ["ephemeral znodes", "临时 znode 数"]
  watch_count: ["watches of all kinds", "各种 watch 的总数"]
  approximate_data_size: ["bytes of all paths and data", "所有路径和数据的字节数"]
  open_file_descriptor_count: ["open files and sockets", "打开的文件和套接字数"]
  max_file_descriptor_count: ["the limit on those", "允许打开的上限"]
  auth_failed_count: ["failed client authentications", "客户端认证失败的次数"]
  bytes_received_count: ["bytes from clients", "从客户端收到的字节数"]
  response_bytes: ["bytes to clients", "发给客户端的字节数"]
  connection_request_count: ["session requests, new or resumed", "请求打开的会话数，新旧都算"]
  connection_revalidate_count: ["resumed sessions", "重连恢复的会话数"]
  revalidate_count: ["resumed sessions revalidated for a learner, as a leader", "作为 leader，为 learner 重新验证的会话数"]
  connection_drop_count: ["connections that clients closed or lost", "由客户端断开或丢失的连接数"]
  connection_rejected: ["connections rejected by a limit", "超过上限而被拒的连接数"]
  sessionless_connections_expired: ["connections that opened no session in time", "未及时打开会话的连接数"]
  stale_sessions_expired: ["sessions that expired", "过期的会话数"]
  request_throttle_wait_count: ["requests that had to wait", "必须等待的请求数"]
  unsuccessful_handshake: ["TLS connections that were refused", "被拒绝的 TLS 连接数"]
  looking_count: ["elections it took part in", "参加过的选举次数"]
  proposal_count: ["transactions proposed as a leader", "作为 leader 提出的事务数"]
  commit_count: ["transactions committed as a leader", "作为 leader 提交的事务数"]
  learner_proposal_received_count: ["transactions logged as a follower", "作为 follower 写入日志的事务数"]
  learner_commit_received_count: ["transactions committed as a follower", "作为 follower 提交的事务数"]
  diff_count: ["learners synced by DIFF", "用 DIFF 同步的 learner 数"]
  snap_count: ["learners synced by SNAP", "用 SNAP 同步的 learner 数"]
  election_time: ["ms that elections took", "选举用时（毫秒）"]
  unavailable_time: ["ms without serving clients", "不服务客户端的时间（毫秒）"]
  leader_unavailable_time: ["the same, when it went on to become leader", "同上，之后由它当选 leader 的情形"]
  follower_sync_time: ["ms to sync with a leader, as a follower", "作为 follower 与 leader 同步的用时（毫秒）"]
  observer_sync_time: ["the same, as an observer", "同上，作为 observer"]
  fsynctime: ["ms that the disk took to make a batch durable", "磁盘把一批数据落盘的用时（毫秒）"]
  sync_processor_batch_size: ["transactions in such a batch", "这样一批中的事务数"]
  snapshottime: ["ms to write a snapshot", "写一个快照的用时（毫秒）"]
  startup_txns_loaded: ["transactions read from the log at startup", "启动时从日志读取的事务数"]
  digest_mismatches_count: ["transactions after which the tree differed from the leader's", "应用后数据树与 leader 不符的事务数"]
  readlatency: ["ms to answer a read, with percentiles", "应答读请求的毫秒数，含百分位"]
  updatelatency: ["ms to answer a write, with percentiles", "应答写请求的毫秒数，含百分位"]
  proposal_latency: ["ms from creating a transaction until its proposal arrived, as a follower; this and the following have percentiles too", "事务生成到提案抵达本机的毫秒数，作为 follower；以下几项也含百分位"]
  quorum_ack_latency: ["ms until a majority had it, as a leader", "到多数派确认的毫秒数，作为 leader"]
  commit_propagation_latency: ["ms until its commit arrived, as a learner", "到得知其提交的毫秒数，作为 learner"]
  propagation_latency: ["ms until it was in the tree here", "到它进入本机数据树的毫秒数"]
  local_write_committed_time_ms: ["ms from a commit to the answer, for writes from our own clients", "本机客户端的写请求：从提交到应答的毫秒数"]
  server_write_committed_time_ms: ["ms from a commit until it was in the tree, for writes from other servers", "其他服务器的写请求：从提交到进入数据树的毫秒数"]
  node_created_watch_count: ["watches that a creation fired", "一次创建触发的 watch 数"]
  node_deleted_watch_count: ["watches that a deletion fired", "一次删除触发的 watch 数"]
  node_changed_watch_count: ["watches that new data fired", "一次数据变更触发的 watch 数"]
  node_children_watch_count: ["watches that a change of children fired", "一次子 znode 变更触发的 watch 数"]
  quota_count_limit_per_namespace: ["nodes allowed by a quota", "配额允许的 znode 数"]
  quota_bytes_limit_per_namespace: ["bytes allowed by a quota", "配额允许的字节数"]
  quota_count_usage_per_namespace: ["nodes counted against it", "已用的 znode 数"]
  quota_bytes_usage_per_namespace: ["bytes counted against it", "已用的字节数"]
  quota_exceeded_error_per_namespace: ["writes that a quota refused", "被配额拒绝的写请求数"]

missing:
  - why:
      - "Java's server passes requests through queues between threads; ours has one loop and no such queue. `updatelatency`, `readlatency` and `outstanding_requests` show how long requests wait and how many do."
      - "Java 服务器的请求要经过线程之间的队列；我们只有一个循环，没有这些队列。等待时长和排队数量见 `updatelatency`、`readlatency` 和 `outstanding_requests`。"
    names: >
      *commit_proc* *commitproc* *_queue* *_queued *processor_* *prep_process* *session_queue* session_queues_drained
      *_learner_handler_qp_* close_session_prep_time commit_process_time sync_process_time
      *_final_proc_time_ms om_* outstanding_changes_* proposal_process_time skip_learner_request* request_throttle_queue_time_ms
      write_batch_time_in_commit_processor netty_queued_buffer_capacity
  - why:
      - "A follower's ACK is not timed separately: `fsynctime` is the disk's part of it."
      - "follower 的 ACK 没有单独计时：磁盘那一段看 `fsynctime`。"
    names: "proposal_ack_creation_latency"
  - why:
      - "There is no JVM, and a dead connection leaves no watches to clean up later."
      - "这里没有 Java 虚拟机，断开的连接也不会留下需要事后清理的 watch。"
    names: "jvm_pause_time_ms *dead_watcher* socket_closing_time"
  - why:
      - "Replies are built each time and written in batches, so there is no cache and no per-reply size."
      - "应答每次重新生成，并且多个一起写出：没有缓存，也没有单个应答的大小。"
    names: "response_packet_* *_client_response_size watch_bytes"
  - why:
      - "Connections are refused by tokens alone, never at random; requests are never dropped for being stale or for their combined size."
      - "只按令牌拒绝连接，不会随机丢弃；请求也不会因为过时或总量太大而被丢弃。"
    names: "connection_drop_probability connection_token_deficit stale_re* throttled_ops large_requests_rejected"
  - why:
      - "The feature it counts is not implemented: a leader that doubts its own votes."
      - "未实现对应的功能：leader 因怀疑所得选票而卸任。"
    names: "quit_leading_due_to_disloyal_voter"
  - why:
      - "Not counted; the event stream and the log report each case."
      - "没有计数；事件流和日志会逐一说明。"
    names: >
      cnxn_closed_without_zk_server_running dbinittime ensemble_auth_* insecure_admin_count startup_*_load_time inflight_*_count non_mtls_*
      outstanding_tls_handshake tls_handshake_exceeded unrecoverable_error_count requests_not_forwarded_to_commit_processor
      *_read_per_namespace *_write_per_namespace
