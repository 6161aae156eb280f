apiVersion: labctl/v1
kind: Exercise
id: bug-replicas
title: {en: "Three copies and a bug", zh: "三个副本，一个 bug"}
level: 4
minutes: 20
concepts: [DIFF, follower, zxid]
requires: [kill-leader, disk-loss]
runtimes: [sim, process, docker]
predict: correctness
vars:
  bug: {pick: [diff-never-logged, follower-expires]}
steps:
  - id: found
    say:
      en: |
        Again a few lines of the server were changed, and three such servers ran in the
        simulator. One is killed, and the others keep serving clients.
        Something is wrong, either before or after the last kill. To find it, look at
        what each server recovers at startup and how it answers.
      zh: |
        服务器又被改了几行，三台这样的服务器在模拟器里运行。一台被杀掉后，
        其余的继续服务。在最后一次 kill 前后，有个地方不对劲。
        线索是每台服务器启动时恢复了什么，以及各自返回了什么。
    simulated:
      diff-never-logged:
        breaks: durable
        do:
          - "labctl up"
          - 'labctl do "create /a 1"'
          - "labctl kill 1"
          - 'labctl do "create /b 2"'
          - "labctl start 1"
          - 'labctl call "get /b"'
          - "labctl kill 1"
          - "labctl start 1"
          - 'labctl call "get /b"'
      follower-expires:
        breaks: agreement
        do:
          - "labctl up"
          - 'labctl do --node 1 --async --session-timeout 6s "create -e /b 2"'
          - 'labctl call "get /b"'
          - "labctl kill 2"
          - 'labctl call "get /b"'
    predict:
      - id: rule
        type: choice
        ask: {en: "Which rule is broken?", zh: "违反了哪条规则？"}
        options:
          - {id: durable, en: "what a server acknowledged is on its disk", zh: "服务器确认过的数据必须已经落盘"}
          - {id: agreement, en: "servers at the same zxid hold the same tree", zh: "zxid 相同的服务器有相同的树"}
          - {id: fresh, en: "a read returns the latest write", zh: "总能读到最新的写入"}
          - {id: no-majority, en: "without a majority nothing is committed", zh: "没有多数派就没有提交"}
        answer: "{rule}"
        points: 3
    do: ["labctl ex reveal"]
    capture:
      rule: {match: {event: RunJudged}, take: breaks}
    expect:
      - id: judged
        points: 1
        say: {en: "A checker found a broken guarantee", zh: "检查器发现有保证被违反"}
        rule:
          en: "During the run, every guarantee is checked after each step of each server."
          zh: "运行期间，服务器每走一步，都会检查所有保证。"
        eventually: {event: RunJudged, step: found}
    hints:
      - cost: 1
        en: "Compare the two `recovers … from disk` lines, if there are two."
        zh: "如果有两行“从磁盘恢复”的记录，请比较一下。"
      - cost: 1
        en: "Compare the answers to a single `call`: it asks every server the same thing at once."
        zh: "比较同一次 `call` 的各个结果：它在同一时刻向每台服务器发出同样的请求。"
    explain:
      en: |
        Being in sync means having the data on disk. A server that applies a DIFF only
        in memory loses it in the next crash. And only committed transactions may change
        the tree: a server that deletes something on its own will differ from the others
        for good.
      zh: |
        同步完成意味着数据已经落盘。
        只在内存里应用 DIFF，一宕机就又丢了。
        另外，只有已提交的事务才能修改数据树：服务器如果自行删除内容，就会一直与其他服务器不一致。
misconceptions:
  - step: found
    question: rule
    answer: fresh
    scores: 25
    en: "There is no such guarantee: reads may be stale. Look for something that waiting would not fix."
    zh: "没有这项保证，读到旧数据是允许的。请找等多久都不会恢复的问题。"
  - step: found
    question: rule
    answer: no-majority
    scores: 25
    en: "Two of the three were up the whole time, and that is a majority."
    zh: "三台中始终有两台在线，已经是多数派。"
