apiVersion: labctl/v3
kind: Exercise
id: reconfig
title: {en: "Members come and go", zh: "成员变更"}
level: 3
minutes: 15
concepts: [membership, reconfig, majority]
requires: [no-majority]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/guests, /crew, /family]}
cases:
  - {size: 6, added: "4,5,6", majority: 4, remain: 5, too_few: 2, deaths: 3, dead: "1,3,4"}
  - {size: 7, added: "4,5,6,7", majority: 4, remain: 6, too_few: 3, deaths: 3, dead: "1,3,4"}
  - {size: 8, added: "4,5,6,7,8", majority: 5, remain: 7, too_few: 3, deaths: 4, dead: "1,3,4,5"}
steps:
  - id: grow
    say:
      en: |
        Start three servers with `--dynamic`, which lets you change the list of members
        later. Write the value 1 to {path}, then add servers {added} in one command:
        changing the list is itself a write that must be agreed on. Ask n5 for {path}.
      zh: |
        用 `--dynamic` 启动三台服务器，这样以后才能改变成员名单。向 {path} 写入值 1，
        然后用一条命令加入 {added} 号服务器：改变名单本身也是一次需要达成一致的写入。
        最后从 n5 读取 {path}。
    predict:
      - id: who
        type: choice
        ask: {en: "Who must have the new list on disk before it takes effect?", zh: "新名单要写入哪些服务器的磁盘才能生效？"}
        options:
          - {id: old, en: "a majority of the old voters", zh: "旧投票服务器中的多数派"}
          - {id: new, en: "a majority of the new voters", zh: "新投票服务器中的多数派"}
          - {id: both, en: "a majority of each", zh: "新旧两个多数派都要"}
        answer: both
        basis: joint
        points: 2
      - id: need
        type: number
        ask: {en: "How many disks does a write need after that?", zh: "此后一次写入需要几块磁盘？"}
        answer: "{need}"
        points: 1
    ask-after: 2
    do:
      - "labctl up --nodes 3 --dynamic"
      - 'labctl do "create {path} 1"'
      - "labctl add {added}"
      - 'labctl call "get {path}"'
    capture:
      need: {match: {event: ConfigActivated, voters: ["{size}"]}, take: need}
    expect:
      - id: joint
        points: 2
        say: {en: "Two majorities had to agree", zh: "需要两个多数派同意"}
        rule:
          en: "A new list takes effect only when majorities of both the old and the new voters agree."
          zh: "新名单生效之前，旧投票服务器的多数派和新投票服务器的多数派都必须同意。"
        eventually: {event: ConfigProposed, old_need: 2, need: "{majority}"}
      - id: in-force
        needs: [joint]
        say: {en: "There are {size} voters now", zh: "现在有 {size} 台投票服务器"}
        rule:
          en: "Once it is committed, only the new list counts: {majority} of {size}."
          zh: "提交之后只有新名单算数：{size} 台中的 {majority} 台。"
        all:
          - eventually: {event: ConfigActivated, voters: [4]}
          - eventually: {event: ConfigActivated, voters: ["{size}"]}
      - id: has-data
        needs: [in-force]
        say: {en: "n5 has {path}, written before it joined", zh: "n5 拥有它加入之前写入的 {path}"}
        rule:
          en: "labctl add lets every new server catch up before it changes the list. ZooKeeper itself requires only that a majority of the new list is connected and in sync."
          zh: "labctl add 会等每台新服务器同步完再修改名单。ZooKeeper 本身只要求新名单中过半的服务器已连上 leader 并完成同步。"
        eventually: {event: ClientDid, op: get, path: "{path}", node: 5, value: "1"}
    hints:
      - cost: 0.5
        en: "If the new voters could decide alone, might n1 and n2, who have not heard of the new list, decide something else?"
        zh: "如果新名单能单独决定，那么还没听说新名单的 n1 和 n2 会不会作出别的决定？"
    explain:
      en: |
        Under the old list n1 and n2 are a majority; under the new one, all the
        others are. These groups do not overlap and could make conflicting decisions, so
        changing the list takes a majority of both.
      zh: |
        按旧名单，n1、n2 是多数派；按新名单，其余的服务器是多数派。
        两组没有交集，可能作出矛盾的决定，所以修改名单需要新旧两个多数派都同意。
  - id: leader-leaves
    say:
      en: |
        Now the leader itself is taken off the list. It does not die: it leaves cleanly.
        After that, set {path} to 2.
      zh: |
        现在把 leader 自己从名单中去掉。它不是宕机，而是正常退出。之后把 {path} 改为 2。
    predict:
      - id: how
        type: choice
        ask: {en: "How is the next leader chosen?", zh: "下一个 leader 怎样产生？"}
        options:
          - {id: vote, en: "the others vote", zh: "其余服务器投票"}
          - {id: named, en: "the old leader names it", zh: "由旧 leader 指定"}
          - {id: highest, en: "always the highest id", zh: "总是编号最大的"}
        answer: named
        basis: handed-over
        points: 2
      - id: need
        type: number
        ask: {en: "{remain} voters remain. How many of them does a write need?", zh: "还剩 {remain} 台投票服务器。一次写入需要其中几台？"}
        answer: "{left}"
        points: 1
    do: ["labctl remove leader", 'labctl do "set {path} 2"']
    capture:
      left: {match: {event: ConfigActivated}, take: need}
    expect:
      - id: handed-over
        points: 2
        say: {en: "The leader named the next one", zh: "leader 指定了继任者"}
        rule:
          en: "A departing leader hands over to the most up-to-date voter on the new list, with no timeout. The others hold an election only if that fails."
          zh: "leader 退出时，由新名单中数据最新的投票服务器接任，不用等超时。只有交接失败才需要选举。"
        sequence:
          - {event: VerbGiven, verb: remove}
          - {event: LeaderDesignated, leader: ">0"}
          - {event: LeaderEstablished}
      - id: written
        needs: [handed-over]
        say: {en: "The next write was acknowledged", zh: "下一次写入得到确认"}
        rule:
          en: "Clients move to a remaining server and keep their sessions."
          zh: "客户端改连其余的服务器，会话保持不变。"
        eventually: {event: ClientDid, op: [set, create]}
    hints:
      - cost: 0.5
        en: "The leader knows how much each follower has on disk. What would a vote add to that?"
        zh: "leader 已经知道每个 follower 的进度，还有必要投票吗？"
    explain:
      en: |
        The commit of the new list named the next leader, and everybody switched to it
        at once. Like any new leader, it started a new epoch.
      zh: |
        提交新名单时一并指定了下一任 leader，大家立即转向它。
        和所有新 leader 一样，它开启了新的 epoch。
  - id: too-late
    say:
      en: |
        {remain} voters are left, and {deaths} of them die at the same time: servers
        {dead}. Try to take the dead ones off the list, so that the others can go on.
        Then start them again.
      zh: |
        还剩 {remain} 台投票服务器，其中 {deaths} 台同时宕机：{dead} 号。
        试着把它们从名单中去掉，好让其余服务器继续工作。然后重新启动它们。
    predict:
      - id: may
        type: choice
        ask: {en: "Can the survivors do that?", zh: "剩下的服务器能做到吗？"}
        options:
          - {id: "yes", en: "yes", zh: "能"}
          - {id: "no", en: "no", zh: "不能"}
        answer: "no"
        basis: refused
        points: 2
    ask-after: 1
    do: ["labctl kill {dead}", "labctl remove {dead}", "labctl start {dead}"]
    expect:
      - id: dead
        say: {en: "{deaths} of {remain} were killed", zh: "{remain} 台中有 {deaths} 台宕机"}
        rule:
          en: "{too_few} of {remain} are not a majority."
          zh: "{remain} 台中的 {too_few} 台不是多数派。"
        any:  # the leader steps down, unless it is among the dead
          - eventually: {event: LeadershipLost, why: no-quorum}
          - before: {first: {event: ElectionStarted}, then: {event: VerbGiven, verb: remove}}
      - id: refused
        needs: [dead]
        points: 2
        say: {en: "They could not be taken off the list", zh: "无法把它们从名单中去掉"}
        rule:
          en: "A change of the list is a write, and without a majority nothing is written. A dead voter stays a voter."
          zh: "改变名单是一次写入，没有多数派就什么也写不了。宕机的投票服务器仍是投票服务器。"
        all:
          - eventually: {event: VerbGiven, verb: remove}
          - never: {event: ConfigProposed}
      - id: back
        needs: [dead]
        say: {en: "With them back, a leader serves again", zh: "宕机的服务器回来后，又有 leader 在服务"}
        rule:
          en: "Nothing was lost: the list and the data are on every disk."
          zh: "什么都没有丢：名单和数据在每块磁盘上。"
        sequence:
          - {event: ElectionStarted}
          - {event: LeaderEstablished}
    hints:
      - cost: 0.5
        en: "What if the \"dead\" servers are running behind a cut cable, and think the survivors are dead?"
        zh: "如果它们其实还在运行，只是网络断了，而且也以为这边宕机了呢？"
    explain:
      en: |
        The survivors cannot know whether the others are dead or only out of reach.
        If they could shorten the list, the others could as well, and there would be
        two ensembles. So remove a server while a majority still runs, not afterwards.
      zh: |
        剩下的服务器无法知道其他服务器是宕机了，还是只是联系不上。如果它们能缩短名单，
        另一边也能，于是就有了两个集群。所以要在多数派还在运行时移除服务器，而不是之后。
misconceptions:
  - step: grow
    question: who
    answer: old
    en: "n1 and n2 could then commit the change alone. The other servers are a majority of the new list, and might all lack the latest writes."
    zh: "那样 n1 和 n2 两台就能提交变更。可其余服务器在新名单中已经过半，却可能都没有最新的写入。"
  - step: grow
    question: who
    answer: new
    en: "Servers 3 to {size} could then adopt the new list alone, while n1 and n2, a majority of the old list, carry on as a second ensemble."
    zh: "那样 3 到 {size} 号就能自行启用新名单，而 n1 和 n2 按旧名单也已过半，会作为另一个集群继续运行。"
  - step: grow
    question: need
    answer: 2
    en: "That was the majority of three. There are {size} voters now, and more than half of {size} is {majority}."
    zh: "那是三台投票服务器时的多数派。现在有 {size} 台，过半需要 {majority} 台。"
  - step: leader-leaves
    question: how
    answer: vote
    en: "An election is needed when the leader is gone. This one is still running and knows who is most up to date."
    zh: "leader 失联时才需要选举。现在它还在运行，而且知道谁的数据最新。"
  - step: leader-leaves
    question: need
    answer: "{too_few}"
    en: "{too_few} of {remain} are not more than half."
    zh: "{remain} 台中的 {too_few} 台没有超过一半。"
  - step: too-late
    question: may
    answer: "yes"
    en: "A crashed voter remains a voter until a majority removes it, and that means a majority of all {remain}."
    zh: "宕机的投票服务器仍在名单上，移除它需要多数派同意，而多数派要按全部 {remain} 台来算。"
