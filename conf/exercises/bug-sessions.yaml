apiVersion: labctl/v1
kind: Exercise
id: bug-sessions
title: {en: "What happened to the ephemeral?", zh: "临时 znode 怎么了？"}
level: 4
minutes: 20
concepts: [session, ephemeral]
requires: [session-expiry]
runtimes: [sim, process, docker]
predict: correctness
vars:
  bug: {pick: [touches-lost, ephemerals-stay]}
steps:
  - id: found
    say:
      en: |
        One last modified server. A client creates an ephemeral znode through n1. In
        some runs the client is `do`, which closes its session as soon as it has its
        answer; in others it is `do --async --hold 60s`, which keeps pinging n1 for a
        minute. Is the znode there when it should be,
        and gone when it should be?
      zh: |
        这是最后一个被改过的版本。客户端通过 n1 创建临时 znode。它可能是 `do`，
        收到应答就正常关闭会话；也可能是 `do --async --hold 60s`，
        会持续向 n1 发送心跳一分钟。
        znode 该在的时候在吗？该消失的时候消失了吗？
    simulated:
      touches-lost:
        breaks: alive
        do:
          - "labctl up"
          - 'labctl do --node 1 --async --session-timeout 6s --hold 60s "create -e /here 1"'
          - 'labctl call "get /here"'
          - "labctl wait no-sessions"
          - 'labctl call "get /here"'
      ephemerals-stay:
        breaks: ended
        do:
          - "labctl up"
          - 'labctl do --node 1 "create -e /here 1"'
          - 'labctl call "get /here"'
    predict:
      - id: rule
        type: choice
        ask: {en: "Which rule is broken?", zh: "违反了哪条规则？"}
        options:
          - {id: alive, en: "a session does not expire while its client pings a server that is in touch with the leader", zh: "客户端持续发心跳、所连服务器与 leader 通信正常时，会话不会过期"}
          - {id: ended, en: "ending a session deletes its ephemerals", zh: "会话结束时会删除它的临时 znode"}
          - {id: moves, en: "a session survives a crash of its server", zh: "所连的服务器宕机后，会话仍然有效"}
          - {id: majority, en: "opening and closing a session are committed transactions", zh: "会话的建立和结束都要作为事务提交"}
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
        en: "Which line reports the end of the session, and which server is it from?"
        zh: "哪一行报告了会话结束？来自哪台服务器？"
      - cost: 1
        en: "Did the client go silent? Did it ask to close its session?"
        zh: "客户端失联过吗？它请求过关闭会话吗？"
    explain:
      en: |
        Only the leader times sessions, and followers report their active clients with
        each PING. If they do not, live sessions expire. Ending a session is a
        transaction that lists the ephemerals to delete; if it lists none, they stay
        behind without an owner.
      zh: |
        会话只由 leader 计时，follower 通过 PING 上报活跃的客户端；不上报，正常的会话也会过期。
        结束会话的事务会列出要删除的临时 znode；不列出，这些 znode 就会遗留下来。
misconceptions:
  - step: found
    question: rule
    answer: moves
    scores: 25
    en: "No server died in this run, so no session had to move."
    zh: "这次运行中没有服务器宕机，所以会话无需迁移。"
  - step: found
    question: rule
    answer: majority
    scores: 25
    en: "The session's start and end each have a zxid, and all three servers were up."
    zh: "会话的开始和结束都有 zxid，三台服务器都在。"
