apiVersion: labctl/v1
kind: Exercise
id: which-is-java
title: {en: "Which one runs Java?", zh: "哪一台是 Java 版？"}
level: 2
minutes: 8
concepts: [election]
requires: [first-quorum]
runtimes: [process, docker]
predict: correctness
steps:
  - id: start
    say:
      en: Start three servers. One of them, chosen at random, is Apache ZooKeeper itself.
      zh: 启动三台服务器。其中有一台（随机选定）运行的是真正的 Apache ZooKeeper。
    do: ["labctl up --nodes 3 --impl random=java"]
    capture:
      java: {match: {event: JavaStarted}, take: sid}
      python: {match: {event: ListenerOpened}, take: node}
    expect:
      - id: quorum
        say: {en: "The servers elected a leader", zh: "服务器选出了 leader"}
        rule:
          en: "A vote does not say which program sent it."
          zh: "从选票上看不出它是哪个程序发的。"
        eventually: {event: LeaderEstablished}
    explain:
      en: The election ran as usual. No server can tell which implementation the others run.
      zh: 选举和平时一样。服务器之间分辨不出对方是哪种实现。
  - id: tell
    say:
      en: |
        Look around with `labctl status`, `labctl why` and `labctl logs`. Name the Java
        server, then replace it with one of ours.
      zh: |
        用 `labctl status`、`labctl why` 和 `labctl logs` 观察一下。指出哪一台是 Java 服务器，
        然后把它换成本项目的服务器。
    predict:
      - id: which
        type: node
        ask: {en: "Which one is the Java server?", zh: "哪一台是 Java 服务器？"}
        answer: "{java}"
        points: 4
    do: ["labctl swap all --impl python"]
    expect:
      - id: swapped
        say: {en: "Our server took over the Java server's data", zh: "本项目的服务器接管了 Java 服务器的数据"}
        rule:
          en: "Both use the same on-disk format."
          zh: "两者的磁盘文件格式相同。"
        eventually: {event: Recovered, node: "{java}"}
    hints:
      - cost: 0.5
        en: "Whose log mentions Java packages?"
        zh: "谁的日志里有 Java 包名？"
    explain:
      en: It was n{java}. Its log and its slow start give it away; the protocol does not.
      zh: 是 n{java}。从日志和较慢的启动速度能认出它，从协议上则看不出来。
misconceptions:
  - step: tell
    question: which
    answer: "{python}"
    scores: 33.3
    en: "The role tells you nothing: either kind can lead or follow. Compare the logs."
    zh: "角色说明不了问题：两种实现都能当 leader 或 follower。请比较日志。"
