apiVersion: labctl/v3
kind: Exercise
id: broken-ensemble
title: {en: "Four broken ensembles", zh: "四个坏掉的集群"}
level: 3
minutes: 30
concepts: [quorum, election, voter]
requires: [first-quorum, kill-leader]
runtimes: [sim, process]
predict: correctness
files: broken-ensemble
vars:
  twin: {pick: [1, 2]}
  block: {pick: [1, 2, 3, 4, 5, 6, 7, 8]}
steps:
  - id: same-id
    say:
      en: |
        Somebody set up three servers and made a copy-and-paste mistake. Read zoo1.cfg,
        zoo2.cfg, zoo3.cfg and the myid files in data1, data2, data3, and predict before
        you start them. The files are in:

        {files}/ensemble1

        Fix it in any editor, then show that it works: all three serve, and a new leader
        is elected when you kill the old one. For help, give the paths of the three .cfg
        files to `labctl doctor`.
      zh: |
        有人搭了三台服务器，复制配置时漏改了一处。
        请读 zoo1.cfg、zoo2.cfg、zoo3.cfg 和 data1、data2、data3 里的 myid；先预测，
        再启动。文件在：

        {files}/ensemble1

        用编辑器修好后请验证：三台都能服务，杀掉 leader 后能选出新的 leader。
        可以把三个 .cfg 文件的路径交给 `labctl doctor`，让它帮你检查。
    predict:
      - id: twin
        type: node
        ask: {en: "Which id do two of them share?", zh: "哪个编号被两台同时使用？"}
        answer: "{twin}"
        basis: reasoning
        points: 2
      - id: symptom
        type: choice
        ask: {en: "What would ZooKeeper do if two servers had the same id?", zh: "两台服务器编号相同时，ZooKeeper 会怎样？"}
        options:
          - {id: cut, en: "both vote, and each displaces the other's connections", zh: "两台都投票，并互相挤掉对方的连接"}
          - {id: renumber, en: "the second one gets a different id", zh: "第二台会分到另一个编号"}
          - {id: spare, en: "the second one is a spare for the first", zh: "第二台是第一台的备用"}
        answer: cut
        basis: reasoning
        points: 1
    do:
      - 'labctl up --config "{files}/ensemble1/zoo*.cfg"'
      - "labctl kill leader"
    solve:
      - "sed -i.bak s/{twin}/3/ {files}/ensemble1/data3/myid"
      - 'labctl up --config "{files}/ensemble1/zoo*.cfg"'
      - "labctl kill leader"
    expect:
      - id: up
        points: 1
        say: {en: "All three servers are serving with these files", zh: "用这组配置启动的三台服务器都在服务"}
        rule:
          en: "An ensemble is healthy only when every member serves; a majority is not enough."
          zh: "每个成员都在服务，集群才算正常；多数派在服务还不够。"
        all:
          - eventually: {event: NodeStarted, client_port: "24{block}1"}
          - eventually: {event: ServingClients, node: 1}
          - eventually: {event: ServingClients, node: 2}
          - eventually: {event: ServingClients, node: 3}
      - id: fail-over
        needs: [up]
        points: 2
        say: {en: "A new leader took over after the old one was killed", zh: "leader 宕机后另一台当了 leader"}
        rule:
          en: "Only a failover really tests a configuration: until then, connections need to work in just one direction."
          zh: "经过故障切换才能确认配置正确：在此之前，连接只要一个方向能通就不会暴露问题。"
        sequence:
          - {event: LeaderEstablished}
          - {event: NodeEnded}
          - {event: LeaderEstablished, voters: 3}
    hints:
      - cost: 0.5
        en: "`cat data*/myid`"
        zh: "请看 `cat data*/myid`"
    explain:
      en: |
        myid tells a server who it is. When two share an id, connections to "{twin}"
        reach one or the other, and each new one replaces the last. labctl refuses to
        start them.
      zh: |
        myid 告诉服务器它是几号。
        两台同号时，连向“{twin}”的连接时而到这台，时而到那台，新连接总会挤掉旧连接。
        所以 labctl 拒绝启动它们。
  - id: swapped
    say:
      en: |
        The next three: {files}/ensemble2

        Read zoo1.cfg, zoo2.cfg and zoo3.cfg side by side, and predict. Shut down the
        running lab, then try to start these. Unlike ZooKeeper, labctl refuses them and
        points to the line. Fix it, start them, and test as before: all three serve, and
        a new leader is elected when you kill the old one.
      zh: |
        下面三台：{files}/ensemble2

        请对照着读 zoo1.cfg、zoo2.cfg、zoo3.cfg，先预测。结束正在运行的实验环境，
        再试着启动这三台：labctl 会拒绝并指出是哪一行，ZooKeeper 自己则不会。
        改好那一行，重新启动，再像刚才那样验证：三台都能服务，
        杀掉 leader 后能选出新的 leader。
    predict:
      - id: wrong
        type: choice
        ask: {en: "server.N=host:A:B. What is wrong in one of the files?", zh: "server.N=host:A:B。其中一个文件错在哪里？"}
        options:
          - {id: swapped, en: "one server's A and B are swapped", zh: "某台服务器的 A 和 B 写反了"}
          - {id: missing, en: "a server is missing", zh: "缺了一台服务器"}
          - {id: client, en: "a clientPort is used twice", zh: "有 clientPort 用了两次"}
        answer: swapped
        basis: reasoning
        points: 2
      - id: symptom
        type: choice
        ask: {en: "What is the symptom?", zh: "会出现什么现象？"}
        options:
          - {id: elected-not-served, en: "a leader is elected, but nobody can join it", zh: "选出了 leader，其他服务器却连不上它"}
          - {id: no-votes, en: "no votes get through", zh: "任何选票都送不到"}
          - {id: slow, en: "everything works, but more slowly", zh: "一切正常，只是慢一些"}
        answer: elected-not-served
        basis: reasoning
        points: 2
    do:
      - "labctl down --yes"
      - 'labctl up --config "{files}/ensemble2/zoo*.cfg"'
      - "labctl kill leader"
    solve:
      - "labctl down --yes"
      - "sed -i.bak s/^server.2=.*/server.2=127.0.0.1:26{block}2:27{block}2/ {files}/ensemble2/zoo2.cfg"
      - 'labctl up --config "{files}/ensemble2/zoo*.cfg"'
      - "labctl kill leader"
    expect:
      - id: up
        points: 1
        say: {en: "All three servers are serving with these files", zh: "用这组配置启动的三台服务器都在服务"}
        rule:
          en: "An ensemble is healthy only when every member serves; a majority is not enough."
          zh: "每个成员都在服务，集群才算正常；多数派在服务还不够。"
        all:
          - eventually: {event: NodeStarted, client_port: "24{block}1"}
          - eventually: {event: ServingClients, node: 1}
          - eventually: {event: ServingClients, node: 2}
          - eventually: {event: ServingClients, node: 3}
      - id: fail-over
        needs: [up]
        points: 2
        say: {en: "A new leader took over after the old one was killed", zh: "leader 宕机后另一台当了 leader"}
        rule:
          en: "Only a failover really tests a configuration: until then, connections need to work in just one direction."
          zh: "经过故障切换才能确认配置正确：在此之前，连接只要一个方向能通就不会暴露问题。"
        sequence:
          - {event: LeaderEstablished}
          - {event: NodeEnded}
          - {event: LeaderEstablished, voters: 3}
    hints:
      - cost: 0.5
        en: "Compare the three server lines of all three files."
        zh: "请比较三个文件里的三行 server。"
    explain:
      en: |
        Followers connect to their leader on port A; B is for elections. n2 had the two
        swapped. Either side can open an election connection, so n2 could still win, but
        the others then looked for their leader on the wrong port.
      zh: |
        follower 通过端口 A 连接 leader，B 用于选举。
        n2 把两者写反了。
        选举连接可由任一方发起，所以 n2 仍能当选，但其他服务器按自己的配置去连 leader 时就连不上了。
  - id: own-line
    say:
      en: |
        {files}/ensemble3

        ZooKeeper would start these, and on one machine they would even work. On three
        machines the others could not reach one of them: if it were elected, nobody could
        follow it. Find the line and predict; `labctl doctor` explains it and `labctl up`
        warns of it. Write 127.0.0.1 there, in all three files, and test it: kill the
        leader, so that another server has to take over.
      zh: |
        {files}/ensemble3

        ZooKeeper 会启动这三台，在一台机器上它们甚至能工作。但分别部署到三台机器后，
        有一台是其他服务器连不上的：即使它当选，也没有谁能跟随。找到那一行，先预测；
        `labctl doctor` 会解释，`labctl up` 会警告。在三个文件里都把它改成 127.0.0.1，
        然后验证：杀掉 leader，让另一台接任。
    predict:
      - id: line
        type: node
        ask: {en: "Which server's address can the others not reach?", zh: "哪台服务器的地址是其他服务器连不上的？"}
        answer: 3
        basis: reasoning
        points: 2
      - id: means
        type: choice
        ask: {en: "Where does a server end up when it connects to that address?", zh: "其他服务器连接这个地址时，实际连到哪里？"}
        options:
          - {id: itself, en: "its own machine", zh: "自己的机器"}
          - {id: all, en: "all servers", zh: "所有服务器"}
          - {id: n3, en: "the server of that line, wherever it is", zh: "那一行对应的服务器，无论它在哪里"}
        answer: itself
        basis: reasoning
        points: 2
    do:
      - "labctl down --yes"
      - "labctl doctor {files}/ensemble3/zoo1.cfg {files}/ensemble3/zoo2.cfg {files}/ensemble3/zoo3.cfg"
      - 'labctl up --config "{files}/ensemble3/zoo*.cfg"'
      - "labctl kill leader"
    solve:
      - "labctl down --yes"
      - "sed -i.bak s/0.0.0.0/127.0.0.1/ {files}/ensemble3/zoo1.cfg {files}/ensemble3/zoo2.cfg {files}/ensemble3/zoo3.cfg"
      - 'labctl up --config "{files}/ensemble3/zoo*.cfg"'
      - "labctl kill leader"
    expect:
      - id: up
        points: 1
        say: {en: "All three servers are serving with these files", zh: "用这组配置启动的三台服务器都在服务"}
        rule:
          en: "0.0.0.0 means listen on all interfaces. It is not an address that others can connect to."
          zh: "0.0.0.0 表示监听所有网卡，不能当作连接的目标地址。"
        all:
          - eventually: {event: NodeStarted, client_port: "24{block}1"}
          - eventually: {event: ServingClients, node: 3}
      - id: called
        needs: [up]
        points: 1
        say: {en: "n3 was contacted at a real address", zh: "其他服务器通过真实地址连接 n3"}
        rule:
          en: "The same list is in every file, so each line must be right for everybody."
          zh: "每个文件里是同一份列表，所以每一行必须对所有服务器都正确。"
        eventually: {event: LeaderDialed, leader: 3, host: "127.0.0.1"}
      - id: fail-over
        needs: [up]
        points: 2
        say: {en: "A new leader took over after the old one was killed", zh: "leader 宕机后另一台当了 leader"}
        rule:
          en: "Only a failover really tests a configuration: here the others must reach n3 as their leader."
          zh: "经过故障切换才能确认配置正确：n3 当上 leader 后，其他服务器必须连得上它。"
        sequence:
          - {event: LeaderEstablished}
          - {event: NodeEnded}
          - {event: LeaderEstablished, node: 3}
    hints:
      - cost: 0.5
        en: "The leader is n2 at first. Kill it, and n1 has to connect to n3."
        zh: "起初 leader 是 n2。杀掉它，n1 就必须连接 n3。"
    explain:
      en: |
        Somebody wanted n3 to listen on all interfaces, but wrote that where the others
        look up its address. The right setting is `quorumListenOnAllIPs=true`. On one
        machine it works by accident, because 0.0.0.0 leads to n3 there.
      zh: |
        有人想让 n3 监听所有网卡，却改了别人用来找它的地址。
        正确的配置是 `quorumListenOnAllIPs=true`。
        在单机上没出问题纯属巧合：连 0.0.0.0 恰好也能连到 n3。
  - id: one-admin
    say:
      en: |
        {files}/ensemble4

        The last three share something that cannot be shared. Read the files and
        predict. Then start them, and read what `labctl up` does about it. Test as before:
        all three serve, and a new leader is elected when you kill the old one.
      zh: |
        {files}/ensemble4

        最后三台共用了一样不能共用的东西。读文件，先预测，再启动，
        看看 `labctl up` 如何处理。然后像刚才那样验证：三台都能服务，
        杀掉 leader 后能选出新的 leader。
    predict:
      - id: shared
        type: choice
        ask: {en: "What do they share?", zh: "它们共用了什么？"}
        options:
          - {id: admin, en: "the admin port", zh: "管理端口"}
          - {id: client, en: "the client port", zh: "客户端端口"}
          - {id: data, en: "the data folder", zh: "数据目录"}
        answer: admin
        basis: reasoning
        points: 2
      - id: symptom
        type: choice
        ask: {en: "What would ZooKeeper itself do?", zh: "ZooKeeper 自己会怎样？"}
        options:
          - {id: warns, en: "form a quorum; two servers warn and carry on without it", zh: "组成集群；其中两台发出警告后照常运行"}
          - {id: ends, en: "only the first server keeps running", zh: "只有第一台能继续运行"}
          - {id: no-quorum, en: "run, without a quorum", zh: "都在运行，但凑不够多数派"}
        answer: warns
        basis: reasoning
        points: 2
    do:
      - "labctl down --yes"
      - 'labctl up --config "{files}/ensemble4/zoo*.cfg"'
      - "labctl kill leader"
    solve:
      - "labctl down --yes"
      - "sed -i.bak s/^admin.serverPort=.*/admin.serverPort=25{block}2/ {files}/ensemble4/zoo2.cfg"
      - "sed -i.bak s/^admin.serverPort=.*/admin.serverPort=25{block}3/ {files}/ensemble4/zoo3.cfg"
      - 'labctl up --config "{files}/ensemble4/zoo*.cfg"'
      - "labctl kill leader"
    expect:
      - id: up
        points: 1
        say: {en: "All three servers are serving with these files", zh: "用这组配置启动的三台服务器都在服务"}
        rule:
          en: "An ensemble is healthy only when every member serves; a majority is not enough."
          zh: "每个成员都在服务，集群才算正常；多数派在服务还不够。"
        all:
          - eventually: {event: NodeStarted, client_port: "24{block}1"}
          - eventually: {event: ServingClients, node: 1}
          - eventually: {event: ServingClients, node: 2}
          - eventually: {event: ServingClients, node: 3}
      - id: fail-over
        needs: [up]
        points: 2
        say: {en: "A new leader took over after the old one was killed", zh: "leader 宕机后另一台当了 leader"}
        rule:
          en: "Only a failover really tests a configuration: until then, connections need to work in just one direction."
          zh: "经过故障切换才能确认配置正确：在此之前，连接只要一个方向能通就不会暴露问题。"
        sequence:
          - {event: LeaderEstablished}
          - {event: NodeEnded}
          - {event: LeaderEstablished, voters: 3}
    hints:
      - cost: 0.5
        en: "Compare the ports in the three files."
        zh: "请比较三个文件里的端口。"
    explain:
      en: |
        The quorum does not depend on the AdminServer. If its port is taken, the server
        carries on without it, and logs a WARN that is easily blamed for other problems.
        The lab monitors each server through that port, so it chooses free ones. For
        ZooKeeper itself, give each file its own admin.serverPort.
      zh: |
        AdminServer 只用于管理，不影响选举和写入。端口被占用时服务器照常运行，
        只会记一条 WARN，很容易被误当成其他故障的起因。labctl 要通过这个端口观察每台服务器，
        所以会另选空闲端口。直接运行 ZooKeeper 时，请在每个文件里设置不同的 admin.serverPort。
misconceptions:
  - step: same-id
    question: twin
    answer: 3
    scores: 92.9
    en: "3 is the missing id. Look inside the myid files, not at the folder names."
    zh: "3 恰恰是缺少的编号。请看 myid 文件的内容，不要看目录名。"
  - step: same-id
    question: symptom
    answer: spare
    scores: 96.4
    en: "ZooKeeper has no standby servers that share an id: each id is one voter."
    zh: "ZooKeeper 不支持同编号的备用服务器：一个编号就是一台投票服务器。"
  - step: swapped
    question: wrong
    answer: client
    scores: 92.9
    en: "The client ports differ. Compare what the files say about the same server."
    zh: "客户端端口各不相同。请比较同一台服务器在各文件中的配置。"
  - step: swapped
    question: symptom
    answer: no-votes
    scores: 92.9
    en: "Either side may open an election connection, so votes get through."
    zh: "选举连接可由任一方打开，所以选票能送到。"
  - step: own-line
    question: line
    answer: 1
    scores: 92.9
    en: "n1's line is right in every file. Look for the one with 0.0.0.0."
    zh: "n1 的那一行在每个文件里都对。请找带 0.0.0.0 的那行。"
  - step: own-line
    question: means
    answer: n3
    scores: 92.9
    en: "0.0.0.0 is not a particular host: connecting to it reaches your own machine."
    zh: "0.0.0.0 不代表某台主机，连接它只会连到本机。"
  - step: one-admin
    question: shared
    answer: client
    scores: 92.9
    en: "The client ports differ; look at the lines next to them."
    zh: "客户端端口各不相同，请看相邻的几行。"
  - step: one-admin
    question: symptom
    answer: ends
    scores: 92.9
    en: "A standalone server would exit, but a member of an ensemble carries on without its AdminServer."
    zh: "AdminServer 启动失败时，单机模式的服务器会退出，集群成员却会照常运行。"
