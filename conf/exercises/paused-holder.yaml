apiVersion: labctl/v3
kind: Exercise
id: paused-holder
title: {en: "The paused lock holder", zh: "暂停的锁持有者"}
level: 3
minutes: 15
concepts: [session, ephemeral, version]
requires: [session-expiry]
runtimes: [sim, process, docker]
predict: correctness
vars:
  path: {pick: [/price, /quota, /limit]}
  late: {pick: [40, 60, 80]}
  fresh: {pick: [55, 75, 95]}
steps:
  - id: outside
    say:
      en: |
        /lock guards the znode {path} and a file outside ZooKeeper, for which /file stands in.
        A takes the lock and stalls until its session expires. B takes the lock, and writes {fresh}
        to both. Then A's delayed write of {late} reaches the file's storage, played by plain `labctl do`.
      zh: |
        锁 /lock 保护 znode {path} 和 ZooKeeper 之外的一个文件，这里用 /file 代替该文件。
        A 拿到锁后卡住，直到会话过期。B 拿到锁，向两处各写入 {fresh}。
        这时 A 先前发出的写请求才到达文件所在的存储，要写入 {late}。存储由普通的 `labctl do` 扮演。
    predict:
      - id: value
        type: number
        ask: {en: "What does /file hold in the end?", zh: "/file 最后是多少？"}
        answer: "{late}"
        basis: overwritten
        points: 2
    ask-after: 5
    do:
      - "labctl up --nodes 3"
      - 'labctl do --client A "create -e /lock"'
      - "labctl expire client:A"
      - 'labctl do --client B "create -e /lock" "create {path} {fresh}"'
      - 'labctl do "create /file {fresh}"'
      - 'labctl do "set /file {late}"'
      - 'labctl do "get /file"'
    expect:
      - id: taken
        say: {en: "A's session expired, and B took the lock and wrote {path}", zh: "A 的会话过期，B 拿到锁并写入了 {path}"}
        rule:
          en: "The end of a session deletes its ephemerals, whether or not its client knows."
          zh: "会话一结束，它的临时 znode 就被删除，不管客户端是否知情。"
        sequence:
          - {event: ClientDid, client: A, op: create, path: /lock}
          - {event: SessionRevoked}
          - {event: ClientDid, op: create, path: /lock}
          - {event: ClientDid, op: create, path: "{path}", value: "{fresh}"}
      - id: overwritten
        needs: [taken]
        say: {en: "The former holder overwrote the new one's file", zh: "原持有者覆盖了新持有者写的文件"}
        rule:
          en: "Storage outside ZooKeeper knows neither the lock nor the session."
          zh: "外部存储既不知道锁归谁，也不知道会话是否过期。"
        sequence:
          - {event: ClientDid, op: create, path: /file, value: "{fresh}"}
          - {event: ClientDid, op: set, path: /file, value: "{late}"}
          - {event: ClientDid, op: get, path: /file, value: "{late}"}
    hints:
      - cost: 0.5
        en: "What does the storage know about A's session?"
        zh: "存储服务器知道 A 的会话过期了吗？"
    explain:
      en: |
        The storage took A's write like any other. Checking the lock first would not have
        helped: A can stall between the check and the write. Only the place that holds the
        data can check and write in one step.
      zh: |
        存储服务器照常接受了 A 的写入。写之前先检查锁也没有用：A 可能恰好在检查之后、
        写入之前卡住。只有保存数据的一方，才能把检查和写入合成一步。
  - id: inside
    say:
      en: |
        The znode {path} holds B's {fresh}. Now A wakes up. The first thing that it does,
        without looking at the lock, is to set {path} to {late}. Send only that one request
        as A, then read {path}.
      zh: |
        znode {path} 里是 B 写入的 {fresh}。现在 A 恢复运行，它没有再检查锁，
        第一件事就是把 {path} 改为 {late}。以 A 的身份只发这一个请求，然后读取 {path}。
    predict:
      - id: value
        type: number
        ask: {en: "What does {path} hold in the end?", zh: "{path} 最后是多少？"}
        answer: "{fresh}"
        basis: kept
        points: 2
    do:
      - 'labctl do --client A "set {path} {late}"'
      - 'labctl do "get {path}"'
    expect:
      - id: refused
        say: {en: "A's write failed with SESSION_EXPIRED", zh: "A 的写入失败：SESSION_EXPIRED"}
        rule:
          en: "The lock and the right to write end together, with the session."
          zh: "会话一结束，锁随之释放，这个会话也不能再写入。"
        eventually: {event: ClientDid, op: set, path: "{path}", result: SESSION_EXPIRED}
      - id: kept
        needs: [refused]
        say: {en: "{path} still held B's value", zh: "{path} 仍是 B 写入的值"}
        rule:
          en: "Even if a request is already on its way, the leader checks its session when it orders the write."
          zh: "即使请求已经发出，leader 给写入排序时也会检查它的会话。"
        eventually: {event: ClientDid, op: get, path: "{path}", value: "{fresh}"}
    hints:
      - cost: 0.5
        en: "In which session does A send this write?"
        zh: "A 的这个写请求属于哪个会话？"
    explain:
      en: |
        ZooKeeper fences its own data: the session that lost the lock can write nothing
        more. That protects only writes in the lock's session. If A opens a new one, as
        its next command here would, it must take the lock again before it writes.
      zh: |
        数据存在 ZooKeeper 里时，它自己就能挡住原持有者：丢了锁的会话再也写不进任何东西。
        前提是写入和锁用的是同一个会话。A 如果建立新会话（这里它的下一条命令就会这样做），
        就必须重新拿锁再写。
  - id: token
    say:
      en: |
        Back to the storage outside: create a new stand-in, /file2. This time a writer
        names the version of the file that it read when it took the lock. That is the number
        after the data. A and B both read version 0. B writes {fresh}, and then A's late
        write of {late} arrives. Read /file2.
      zh: |
        回到外部存储，创建一个新文件 /file2 再来一次。这次写入时要带上自己拿到锁时读到的文件版本，
        也就是数据后面的那个数字。A 和 B 读到的都是版本 0。B 写入 {fresh}，
        随后 A 迟到的写请求到达，要写入 {late}。最后读取 /file2。
    predict:
      - id: value
        type: number
        ask: {en: "What does /file2 hold in the end?", zh: "/file2 最后是多少？"}
        answer: "{fresh}"
        basis: refused
        points: 2
    ask-after: 1
    do:
      - 'labctl do "create /file2 0"'
      - 'labctl do "set /file2 {fresh} 0"'
      - 'labctl do "set /file2 {late} 0"'
      - 'labctl do "get /file2"'
    expect:
      - id: refused
        say: {en: "The write with the old token was refused", zh: "带旧令牌的写入被拒绝"}
        rule:
          en: "The storage checks the token and writes in one step."
          zh: "存储把检查令牌和写入合成了一步。"
        sequence:
          - {event: ClientDid, op: set, path: /file2, value: "{fresh}"}
          - {event: ClientDid, op: set, path: /file2, result: BAD_VERSION}
          - {event: ClientDid, op: get, path: /file2, value: "{fresh}"}
    hints:
      - cost: 0.5
        en: "Which version does /file2 have after B's write?"
        zh: "B 写入之后，/file2 的版本是多少？"
    explain:
      en: |
        The version served as a token: B's first write made A's out of date. Had A's write
        come first, B's would have been refused instead. So the usual fencing token is a
        number that rises with each holder, such as the zxid that created /lock, and the
        storage refuses any token lower than one that it has seen.
      zh: |
        版本在这里起了令牌的作用：B 一写入，A 手里的版本就过时了。不过，如果 A 的请求先到，
        被拒绝的就是 B。所以防护令牌（fencing token）通常用一个随持有者更替而递增的数，
        比如创建 /lock 的 zxid；存储见过较大的令牌后，就拒绝较小的。
misconceptions:
  - step: outside
    question: value
    answer: "{fresh}"
    en: "The expiry stops only requests in A's session. The storage does not know who holds the lock, so the last write wins."
    zh: "会话过期只能挡住这个会话里的请求。存储不知道锁归谁，所以最后一次写入生效。"
  - step: inside
    question: value
    answer: "{late}"
    en: "Unlike the write to the file, this one belongs to A's session, and an expired session cannot write."
    zh: "与写文件不同，这次写入属于 A 的会话，而过期的会话不能写入。"
  - step: token
    question: value
    answer: "{late}"
    en: "B's write raised the version to 1, so A's write with version 0 is refused."
    zh: "B 的写入使版本变成 1，所以 A 带着版本 0 的写入被拒绝。"
