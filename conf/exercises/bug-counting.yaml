apiVersion: labctl/v1
kind: Exercise
id: bug-counting
title: {en: "An illegitimate leader", zh: "不该有的 leader"}
level: 4
minutes: 20
concepts: [quorum, NEWLEADER]
requires: [first-quorum]
runtimes: [sim, process, docker]
predict: correctness
vars:
  bug: {pick: [half-is-enough, leads-too-early]}
steps:
  - id: found
    say:
      en: |
        Somebody changed a few lines of the server's code, and three of these servers
        ran in the simulator. After a client's write, the ACKs from n1 to n3 were held
        and n2 was killed. At some point a server leads when it should not. Check the
        numbers on each line.

        To compare with correct servers: `labctl up`.
      zh: |
        有人改了服务器的几行代码，并在模拟器里运行了三台。
        客户端写入之后，n1 发给 n3 的 ACK 被扣住，n2 被杀掉。这期间，
        有一台不该当 leader 的服务器当上了 leader。请核对每一行的数字。

        可以用正常的服务器做一遍对照：`labctl up`。
    simulated:
      half-is-enough:
        breaks: majority
        explain:
          en: |
            With three voters it says `need 1`, so n1 led on its own vote alone. Half,
            rounded down, is not a majority: two such leaders could serve at once.
          zh: |
            三台投票服务器却只需要 1 票，所以 n1 只凭自己的一票就当上了 leader。
            半数向下取整不是多数派：可能有两个这样的 leader 同时服务。
        do:
          - "labctl up"
          - 'labctl do "create /a 1"'
          - 'labctl hold "1->3" --from ACK'
          - "labctl kill 2"
      leads-too-early:
        breaks: history
        explain:
          en: |
            n1's ACK of NEWLEADER was held, so n3 could not know that n1 had its history
            on disk, but counted n1 anyway. That can lose writes that the previous leader
            acknowledged.
          zh: |
            n1 对 NEWLEADER 的 ACK 被扣住，n3 无从知道 n1 是否已把历史落盘，
            却照样把它算了进去。这可能丢失前任 leader 已确认的写入。
        do:
          - "labctl up"
          - 'labctl do "create /a 1"'
          - 'labctl hold "1->3" --from ACK'
          - "labctl kill 2"
    predict:
      - id: rule
        type: choice
        ask: {en: "Which rule is broken?", zh: "违反了哪条规则？"}
        options:
          - {id: majority, en: "a majority is more than half of the voters", zh: "多数派是超过半数的投票服务器"}
          - {id: history, en: "a leader serves only once a majority has its history on disk", zh: "leader 的历史写入多数派的磁盘后才能服务"}
          - {id: best-vote, en: "with equal data the highest id wins", zh: "数据相同时编号最大的获胜"}
          - {id: epoch, en: "a new leader starts a new epoch", zh: "新 leader 必须开启新的 epoch"}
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
        en: "On each line, compare the count with what is needed: `… of 3 …; need …`."
        zh: "比较每一行的实际票数和所需票数。"
      - cost: 1
        en: "Votes make a server LEADING; ACKs of NEWLEADER let it serve. Who was able to send one?"
        zh: "得到选票才能进入 LEADING，收到 NEWLEADER 的 ACK 才能服务。谁的 ACK 能送到？"
misconceptions:
  - step: found
    question: rule
    answer: best-vote
    scores: 25
    en: "That rule picks among candidates. The problem here is how the leader's support was counted, not who won."
    zh: "那条规则决定的是谁当选。这里的问题不在人选，而在计票。"
  - step: found
    question: rule
    answer: epoch
    scores: 25
    en: "The epoch is new: see the line `proposes epoch 1`, which also lists who reported."
    zh: "epoch 确实是新的：请看 `提议 epoch 1` 那一行，上面还列出了报到的服务器。"
