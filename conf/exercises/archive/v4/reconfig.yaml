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
  - {size: 5, added: "4,5", majority: 3, remain: 4, too_few: 2, deaths: 2, dead: "1,3"}
  - {size: 6, added: "4,5,6", majority: 4, remain: 5, too_few: 2, deaths: 3, dead: "1,3,4"}
  - {size: 7, added: "4,5,6,7", majority: 4, remain: 6, too_few: 3, deaths: 3, dead: "1,3,4"}
  - {size: 8, added: "4,5,6,7,8", majority: 5, remain: 7, too_few: 3, deaths: 4, dead: "1,3,4,5"}
steps:
  - id: grow
    say:
      en: |
        Start three servers with `--dynamic`, which lets you change the list of members
        later. Write {path}, then add servers {added}. Changing the list is
        itself a write that must be agreed on.
      zh: |
        三台服务器在运行。`--dynamic` 允许以后改变成员名单；没有它，名单是固定的。
        写入一次 {path}，然后加入 {added} 号服务器。改变名单本身也是一次需要达成一致的写入。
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
          zh: "提交之后只有新名单算数：{size} 个中的 {majority} 个。"
        all:
          - eventually: {event: ConfigActivated, voters: [4]}
          - eventually: {event: ConfigActivated, voters: ["{size}"]}
      - id: has-data
        needs: [in-force]
        say: {en: "n5 has {path}, written before it joined", zh: "n5 拥有它加入之前写入的 {path}"}
        rule:
          en: "A new server first catches up without a vote, and only then becomes a member."
          zh: "新服务器先同步全部数据，此时还不能投票，之后才成为正式成员。"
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
        After that, one more write.
      zh: |
        现在把 leader 自己从名单中去掉。它没有宕机，而是有序地离开。之后再写入一次。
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
        ask: {en: "{remain} voters remain. How many of them does a write need?", zh: "还剩 {remain} 台投票服务器。一次写入需要其中几个？"}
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
          en: "A departing leader hands over to the most up-to-date voter on the new list, with no election and no timeout."
          zh: "leader 退出时，由新名单中数据最新的投票服务器接任，既不用选举，也不用等超时。"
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
        eventually: {event: ClientDid, op: set, path: "{path}", value: "2"}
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
        {remain} voters are left, and {deaths} of them die at the same time. Somebody wants to take
        the dead ones off the list, so that the others can go on.
      zh: |
        还剩 {remain} 台投票服务器。其中 {deaths} 个同时宕机。有人想把宕机的服务器从名单中去掉，
        让其余的继续工作。
    predict:
      - id: may
        type: choice
        ask: {en: "Can the survivors do that?", zh: "剩下的服务器能做到吗？"}
        options:
          - {id: "yes", en: "yes: they are all that is left", zh: "能：只剩它们了"}
          - {id: "no", en: "no: somebody must come back first", zh: "不能：必须先恢复宕机的服务器"}
        answer: "no"
        basis: refused
        points: 2
    do: ["labctl kill {dead}", "labctl remove {dead}", "labctl start {dead}"]
    expect:
      - id: dead
        say: {en: "{deaths} of {remain} were killed", zh: "{remain} 个中有 {deaths} 个宕机"}
        rule:
          en: "{too_few} of {remain} are not a majority."
          zh: "{remain} 个中的 {too_few} 个不是多数派。"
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
    en: "The old voters could then decide one thing while the new ones decide another."
    zh: "如果只需旧投票服务器同意，新名单的多数派就可能同时作出别的决定。"
  - step: grow
    question: who
    answer: new
    en: "The others would be enough then, and n1 and n2, a majority of the old list, would not know."
    zh: "那样其余的服务器就够了，而旧名单的多数派 n1 和 n2 却不知情。"
  - step: grow
    question: need
    answer: 2
    en: "That was the majority of three. There are {size} voters now, and more than half of {size} is {majority}."
    zh: "那是三台投票服务器时的多数派。现在有 {size} 个，过半需要 {majority} 个。"
  - step: leader-leaves
    question: how
    answer: vote
    en: "An election is needed when the leader is gone. This one is still running and knows who is most up to date."
    zh: "leader 失联时才需要选举。现在它还在运行，而且知道谁的数据最新。"
  - step: leader-leaves
    question: need
    answer: "{too_few}"
    en: "{too_few} of {remain} are not more than half."
    zh: "{remain} 个中的 {too_few} 个没有超过一半。"
  - step: too-late
    question: may
    answer: "yes"
    en: "A crashed voter remains a voter until a majority removes it, and that means a majority of all {remain}."
    zh: "宕机的投票服务器仍在名单上，移除它需要多数派同意，而多数派要按全部 {remain} 台来算。"
