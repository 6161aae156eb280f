apiVersion: labctl/v3
kind: Exercise
id: rolling-restart
title: {en: "The rolling restart", zh: "滚动重启"}
level: 2
minutes: 12
concepts: [election, quorum, epoch]
requires: [kill-leader]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/before, /kept, /safe]}
cases:
  - {size: 3, first: 2, followers: "1,3", starts: 6, second: 2}
  - {size: 4, first: 3, followers: "1,2,4", starts: 8, second: 3}
  - {size: 5, first: 3, followers: "1,2,4,5", starts: 10, second: 4}
  - {size: 6, first: 4, followers: "1,2,3,5,6", starts: 12, second: 5}
steps:
  - id: leader-last
    say:
      en: |
        All {size} servers are being upgraded, so each must be restarted, one after
        another. n{first} leads. Write the value 1 to {path}, then restart the
        followers, and finally n{first}.
      zh: |
        {size} 台服务器都要升级，需要依次重启。n{first} 是 leader。先向 {path} 写入值 1，然后逐台重启 follower，
        最后重启 n{first}。
    predict:
      - id: changes
        type: number
        ask: {en: "How many times does the leader change?", zh: "leader 会更换几次？"}
        answer: 1
        basis: one-change
        points: 2
      - id: last
        type: node
        ask: {en: "Who leads in the end?", zh: "最后谁是 leader？"}
        answer: "{leader}"
        points: 1
    ask-after: 2
    do:
      - "labctl up --nodes {size}"
      - 'labctl do "create {path} 1"'
      - "labctl restart {followers} --rolling"
      - "labctl restart {first}"
    capture:
      leader: {match: {event: LeaderEstablished, epoch: ">1"}, take: node}
    expect:
      - id: all
        points: 1
        say: {en: "All {size} were restarted", zh: "{size} 台都已重启"}
        rule:
          en: "Restarting one at a time keeps a majority running."
          zh: "每次只重启一台，多数派就始终在线。"
        all:
          - eventually: {event: NodeEnded, sid: 1}
          - eventually: {event: NodeEnded, sid: "{first}"}
          - eventually: {event: NodeEnded, sid: "{size}"}
          - count: {match: {event: NodeStarted}, is: ">= {starts}"}
      - id: one-change
        needs: [all]
        points: 2
        say: {en: "The leader changed once", zh: "leader 只换了一次"}
        rule:
          en: "A follower's restart causes no election while the leader keeps a majority."
          zh: "只要 leader 仍有多数派，follower 重启就不会引起选举。"
        count: {match: {event: LeaderEstablished, epoch: ">1"}, is: 1}
      - id: whole
        needs: [all]
        say: {en: "All {size} serve again", zh: "{size} 台又都在服务"}
        rule:
          en: "A server that comes back is synchronized before it serves."
          zh: "重启的服务器先同步数据，再提供服务。"
        state: {servers: "{size}", serving: true}
    hints:
      - cost: 0.5
        en: "Which restart makes the others vote?"
        zh: "哪一次重启会让其他服务器投票？"
    explain:
      en: |
        The followers came back and followed n{first}. Only n{first}'s own restart made the others
        vote, and as their logs were equal, the highest id won: n{size}.
      zh: |
        follower 回来后继续跟随 n{first}。只有 n{first} 自己重启时其他服务器才投票；
        它们的日志相同，所以编号最大的 n{size} 获胜。
  - id: leader-first
    say:
      en: |
        Now the careless way: restart whoever leads, three times. Then read {path}.
      zh: |
        再试试不讲究顺序的做法：每次都重启当时的 leader，共三次。然后读 {path}。
    predict:
      - id: last
        type: node
        ask: {en: "Who leads after the third restart?", zh: "第三次重启之后，谁是 leader？"}
        answer: "{third}"
        points: 2
    do:
      - "labctl restart leader"
      - "labctl restart leader"
      - "labctl restart leader"
      - 'labctl do "get {path}"'
    capture:
      third: {match: {event: LeaderEstablished}, take: node}
    expect:
      - id: three-changes
        points: 2
        say: {en: "Each restart changed the leader", zh: "每次重启都换了 leader"}
        rule:
          en: "No clients are served during an election, so each change of leader is an outage."
          zh: "选举期间无法提供服务，每换一次 leader 就中断一次。"
        count: {match: {event: LeaderEstablished}, is: ">= 3"}
      - id: kept
        points: 1
        say: {en: "{path} survived every restart", zh: "{path} 始终没有丢失"}
        rule:
          en: "What was acknowledged is on a majority of disks, whoever leads."
          zh: "不论谁是 leader，已确认的写入都在多数派的磁盘上。"
        all:
          - eventually: {event: ClientDid, op: get, path: "{path}", value: "1"}
          - history: no-lost-acks
    hints:
      - cost: 0.5
        en: "The old leader comes back as a follower and catches up. Who wins the election after that?"
        zh: "旧 leader 回来后成为 follower，并追平数据。再下一次选举，谁会获胜？"
    explain:
      en: |
        With equal logs, n{size} and n{second} took turns, and no other server was restarted.
        Nothing was lost, but clients had to wait for three elections. Restart the leader last.
      zh: |
        大家的日志相同，所以 n{size} 和 n{second} 轮流当选，其他服务器一次也没有重启。
        数据没有丢，但客户端等了三次选举。leader 要最后重启。
misconceptions:
  - step: leader-last
    question: changes
    answer: "{size}"
    en: "A follower's restart causes no election: the leader keeps its majority."
    zh: "follower 重启不会引起选举：leader 仍有多数派。"
  - step: leader-last
    question: last
    answer: "{first}"
    en: "A former leader has no special rights: it finds the new leader and follows it."
    zh: "当过 leader 并没有特权：它回来后发现已有新 leader，就会跟随。"
  - step: leader-first
    question: last
    answer: "{size}"
    en: "n{size} wins whenever it takes part, but the third restart is its own: the others elect a leader without it."
    zh: "n{size} 只要参选就会获胜，但第三次重启的正是它，其他服务器选举时它不在场。"
