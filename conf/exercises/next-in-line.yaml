apiVersion: labctl/v3
kind: Exercise
id: next-in-line
title: {en: "Who is next in line?", zh: "谁来接任？"}
level: 1
minutes: 10
concepts: [election, epoch, zxid]
requires: [start-order]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/apple, /pear, /plum, /fig]}
cases:  # the servers that start in step 2 are exactly a majority, so timing decides nothing
  - {size: 5, majority: 3, first: 3, gone: "5", heir: 4, fresh: 1, back: "1,3,5"}
  - {size: 5, majority: 3, first: 3, gone: "4", heir: 5, fresh: 2, back: "2,3,4"}
  - {size: 7, majority: 4, first: 4, gone: "5,7", heir: 6, fresh: 3, back: "3,4,5,7"}
  - {size: 7, majority: 4, first: 4, gone: "6,7", heir: 5, fresh: 2, back: "2,4,6,7"}
steps:
  - id: equal
    say:
      en: |
        {size} servers start, and n{first} leads. All have the same data. First you run
        `kill {gone}`, which leaves the leader with fewer followers. Then you kill the leader too.
      zh: |
        {size} 台服务器启动，n{first} 是 leader，各台的数据相同。先用 `kill {gone}` 杀掉部分 follower，
        再杀掉 leader。
    predict:
      - id: next
        type: node
        ask: {en: "Who leads after n{first}?", zh: "n{first} 之后，谁成为 leader？"}
        answer: "{winner}"
        points: 2
    ask-after: 3
    do: ["labctl up --nodes {size}", "labctl kill {gone}", "labctl kill {first}"]
    capture:
      winner: {match: {event: LeaderEstablished, epoch: ">1", voters: "{size}"}, take: node, which: first}
    expect:
      - id: killed
        say: {en: "The leader was killed", zh: "leader 被杀掉了"}
        rule:
          en: "A follower that loses its leader starts an election."
          zh: "follower 失去 leader 后就会发起选举。"
        eventually: {event: NodeEnded, sid: "{first}"}
      - id: elected
        needs: [killed]
        points: 2
        say: {en: "The survivors chose the highest of their ids", zh: "剩下的服务器选出了其中编号最大的"}
        rule:
          en: "Votes compare epoch, then zxid, then id. The servers that you killed were down before this election began, so nobody proposed them."
          zh: "选票依次比较 epoch、zxid、编号。被杀掉的服务器在这次选举开始前就已宕机，所以没有谁提名它们。"
        eventually: {event: LeaderEstablished, epoch: ">1", node: "{heir}"}
    hints:
      - cost: 0.5
        en: "Which servers are left? Their epoch and zxid are the same."
        zh: "还剩哪几台？它们的 epoch 和 zxid 都相同。"
    explain:
      en: |
        {majority} of the {size} servers were left, which is just a majority. They had the same
        data, so they elected the one with the highest id: n{heir}.
      zh: |
        {size} 台中还剩 {majority} 台，刚好过半。它们的数据相同，所以编号最大的 n{heir} 当选。
  - id: newer
    say:
      en: |
        The servers that you killed stay down while a client writes the value 1 to
        {path}. Then all the others crash as well. Only servers {back} are started
        again. Finally, the client reads {path}.
      zh: |
        被杀掉的服务器保持宕机，客户端向 {path} 写入值 1。随后其余服务器也全部宕机。
        接着只重新启动 {back} 号，最后读取 {path}。
    predict:
      - id: next
        type: node
        ask: {en: "Who leads then?", zh: "这时谁成为 leader？"}
        answer: "{winner2}"
        points: 2
    ask-after: 2
    do:
      - 'labctl do "create {path} 1"'
      - "labctl kill all"
      - "labctl start {back}"
      - 'labctl do "get {path}"'
    capture:
      winner2: {match: {event: LeaderEstablished, epoch: ">2", voters: "{size}"}, take: node, which: first}
    expect:
      - id: newer-wins
        points: 2
        say: {en: "The only server that had the write became the leader", zh: "唯一持有这次写入的服务器成了 leader"}
        rule:
          en: "Newer data beats a higher id: first the epoch is compared, then the zxid, and only then the id."
          zh: "数据新比编号大更重要：先比 epoch，再比 zxid，最后才比编号。"
        sequence:
          - {event: ClientDid, op: create, path: "{path}"}
          - {event: LeaderEstablished, epoch: ">2", node: "{fresh}"}
      - id: survived
        needs: [newer-wins]
        say: {en: "{path} was still there", zh: "{path} 仍然在"}
        rule:
          en: "Any two majorities share a server, so an acknowledged write reaches the next leader."
          zh: "任意两个多数派必有一台重合，所以下一任 leader 一定持有已确认的写入。"
        sequence:
          - {event: LeaderEstablished, epoch: ">2"}
          - {event: ClientDid, op: get, path: "{path}", value: "1"}
    hints:
      - cost: 0.5
        en: "Which of the servers {back} was running during the write?"
        zh: "写入时，{back} 号中的哪一台在运行？"
    explain:
      en: |
        Of the servers that came back, only n{fresh} had taken part in epoch 2, so its vote beat
        every higher id. If ids were compared first, {path} would have been lost.
      zh: |
        重新启动的服务器中，只有 n{fresh} 经历过 epoch 2，所以编号更大的都改投了它。
        如果先比编号，{path} 就丢了。
misconceptions:
  - step: equal
    question: next
    answer: 1
    en: "The lowest id has no advantage: with equal data the higher id wins."
    zh: "编号最小没有优势：数据相同时，编号大的获胜。"
  - step: newer
    question: next
    answer: "{first}"
    en: "Having led before counts for nothing: n{first} missed the write, so its data is older."
    zh: "当过 leader 不算优势：n{first} 错过了这次写入，数据较旧。"
