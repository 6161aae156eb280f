# What `labctl code new --lang zh` replaces in the assignments' starters and tests: each
# comment, docstring and failure.  Where two entries fit, the longer one wins.

# Starters
"A candidate in a leader election; README.md has the task.": leader 选举中的一个候选者；题目见 README.md。
"A program that takes a lock once; README.md has the task.": 获取一次锁的程序；题目见 README.md。
"A replica of a primary-backup store; README.md has the task.": 主备存储的一个副本；题目见 README.md。
"javac ": "javac -encoding UTF-8 "
"kazoo calls watches and listeners in its own threads, where they must not block.": kazoo 在自己的线程中调用 watch 和监听器，它们不能阻塞。
"So they only put their news into this queue.": 所以它们只把消息放进这个队列。
"gets KazooState.LOST when the session has expired": 会话过期时会收到 KazooState.LOST
"repeats the call until it gets a reply": 反复调用，直到收到应答
"from watches, and from the session's listener": 来自 watch 和会话监听器的消息
"Watch events arrive here, and so does KeeperState.Expired.": watch 事件会送到这里，KeeperState.Expired 也一样。
"Creates a persistent znode, unless it exists.": 创建持久 znode；如果已经存在，就什么也不做。
"This create is safe to repeat.": 这个 create 可以放心重试。
"Your code: join the line, with zk.create(…).": 你的代码：用 zk.create(…) 加入队列。
"Your code: join the line, with zk.create(...).": 你的代码：用 zk.create(...) 加入队列。
"Your code: find your place, watch with watch=news.put, and print your role.": 你的代码：找到自己的位置，用 watch=news.put 设置 watch，并打印自己的角色。
"Your code: find your place, watch with watch = true, and print your role.": 你的代码：找到自己的位置，用 watch = true 设置 watch，并打印自己的角色。
"Your code: take the lock. To wait, watch with watch=news.put, and call news.get().": 你的代码：获取锁。需要等待时，用 watch=news.put 设置 watch，再调用 news.get()。
"Your code: take the lock. To wait, watch with watch = true, and call news.take().": 你的代码：获取锁。需要等待时，用 watch = true 设置 watch，再调用 news.take()。
"Your code: release the lock.": 你的代码：释放锁。
"it keeps running, as a service would": 像服务一样继续运行
"Your code: join /store, with zk.create(…).": 你的代码：用 zk.create(…) 加入 /store。
"Your code: join /store, with zk.create(...).": 你的代码：用 zk.create(...) 加入 /store。
"Your code: find your role, watch with watch=news.put, and print the role.": 你的代码：确定自己的角色，用 watch=news.put 设置 watch，并打印角色。
"Your code: find your role, watch with watch = true, and print the role.": 你的代码：确定自己的角色，用 watch = true 设置 watch，并打印角色。
"Your code: refuse clients as a backup, and copy writes as the primary.": 你的代码：作为备份时拒绝客户端，作为主副本时复制写入。
"Send a request to another replica; OSError if it does not answer in time.": 向另一个副本发送请求；对方没有及时回答则抛出 OSError。
"Sends a request to another replica; IOException if it does not answer within a second.": 向另一个副本发送请求；对方一秒内没有回答则抛出 IOException。
"Return the answer to one request. Each connection has a thread of its own.": 返回对一个请求的回答。每个连接都有自己的线程。
"Returns the answer to one request. Each connection has a thread of its own.": 返回对一个请求的回答。每个连接都有自己的线程。
"Serves one connection.": 为一个连接服务。
"Answer each line with one line.": 每收到一行，就回答一行。

# All tests
"`labctl grade` finds the assignment in a gradebook by this name.": "`labctl grade` 根据这个名字在成绩册中找到作业。"
"The lab runs this test again with each fault at each request, and then with pairs.": 实验环境会反复运行这个测试：先在每个请求处逐一注入每种故障，再注入成对的故障。
"Wait for the next announcement, which must be this one.": 等待程序下一次宣布角色，宣布的必须是这个角色。
"It printed {printed} instead.": 但它输出的是 {printed}。
"the session of A has expired": A 的会话已过期
"A has crashed, and its session has expired": A 已崩溃，它的会话也已过期

# test_lock.py
"Judges a lock by its output; README.md has the rules.": 根据输出评判一把锁；规则见 README.md。
"Return A, which has the lock, and B, which waits for it.": 返回持有锁的 A 和等待锁的 B。
"A must print ENTER, because the lock is free.": A 必须输出 ENTER，因为锁是空闲的。
"B must print WAITING, because A has the lock.": B 必须输出 WAITING，因为 A 持有锁。
"It printed ENTER instead.": 但它输出的是 ENTER。
"A must print LEAVE, because it has read a line.": A 必须输出 LEAVE，因为它已读到一行输入。
"B must print ENTER, because A has left.": B 必须输出 ENTER，因为 A 已经用完了锁。
"A must keep running after it has released the lock.": A 释放锁之后必须继续运行。
"B must print ENTER, because A has crashed.": B 必须输出 ENTER，因为 A 已崩溃。
"The search may crash any program, which then never gets the lock.": 搜索可能让任何一个程序崩溃，崩溃的程序不会再得到锁。
"Everybody must get the lock.": 每个程序最终都必须得到锁。

# test_election.py
"Judges a leader election by its output; README.md has the rules.": 根据输出评判 leader 选举；规则见 README.md。
"{candidate.name} must print {role}, because {because}.": "{candidate.name} 必须输出 {role}，因为：{because}。"
"Return A, B and C, which have joined in this order.": 返回依次加入的 A、B 和 C。
"it is the only candidate": 它是唯一的候选者
"A has joined before it": A 比它先加入
"B has joined just before it": B 紧挨在它之前加入
"B has lost its place, but A still leads": B 失去了原来的位置，但 A 仍是 leader
"it no longer leads, and ZooKeeper has told it so": 它不再是 leader，ZooKeeper 也已通知了它
"it has to join again, at the end of the line": 它需要重新加入，排到队尾
"Return the last announcement, if any.": 返回最近一次宣布的角色；没有则返回 None。
"on a slow machine, the session has timed out by now": 机器很慢时，会话此时已经超时
"saves waiting for that": 省去等待超时的时间
"The other candidate may still be joining when the leader crashes.": leader 崩溃时，另一个候选者可能还没有加入完毕。
"Exactly one candidate must lead.": 必须恰好有一个候选者成为 leader。
"The other candidate must replace a crashed leader.": leader 崩溃后，另一个候选者必须接任。

# test_store.py
"Judges a primary-backup store through its socket; README.md has the rules.": 通过 socket 评判主备存储；规则见 README.md。
"One running copy of the student's program.": 学生程序的一个运行中的副本。
"Return whether it has printed any of these lines.": 返回它是否输出过其中任何一行。
"Return whether it has crashed, or has said that its session has expired.": 返回它是否已崩溃，或已宣布会话过期。
"Send a request, and return the answer.": 发送请求，返回回答。
"{self.name} must print its PORT before its role.": "{self.name} 必须先输出 PORT，再输出角色。"
"an empty answer": 空行
"no answer ({error})": 没有回答（{error}）
"{self.name} must print {role}, because {because}.": "{self.name} 必须输出 {role}，因为：{because}。"
"Send a request, which must get this answer; return whether it has.": 发送请求，它必须得到这个回答；返回是否得到了。
"{self.name} must answer '{request}' with '{answer}'": "{self.name} 对“{request}”必须回答“{answer}”"
'{rule}, because {because}.\nIt gave {got}.': '{rule}，因为：{because}。\n实际结果：{got}。'
"Only a replica that then prints EXPIRED may do so.": 只有随后输出 EXPIRED 的副本才可以这样。
"A function that starts a replica, and waits until it has its role.": 一个函数：启动副本，并等它确定角色。
"it is the only replica": 它是唯一的副本
"a primary runs": 已经有主副本在运行
"nothing is stored yet": 还没有存入任何数据
"a backup takes no requests from clients": 备份不接受客户端的请求
"it is the primary": 它是主副本
"A acknowledged that write before it crashed": A 在崩溃前已确认了那次写入
"a primary goes on without a backup": 没有备份时，主副本也要继续服务
"ZooKeeper has told it so": ZooKeeper 已通知它会话过期
"the session of B has expired": B 的会话已过期
"a new backup must copy what was stored before it came": 新的备份必须复制它加入之前存入的数据
"it goes on alone once the session of B has expired": B 的会话过期后，它要独自继续服务
"A acknowledged 'PUT x 1' while B was paused, and still listed in /store.": B 已暂停但仍在 /store 中，A 却确认了“PUT x 1”。
"If A crashed now, B could become the primary without that write.": 如果 A 此时崩溃，B 可能在缺少这次写入的情况下成为主副本。
"Return the primary, or None if the faults have left no replica.": 返回主副本；如果故障之后一个副本也不剩，则返回 None。
"The other replica may still be joining during the write.": 写入时，另一个副本可能还没有加入完毕。
"it exits by itself if its session has expired": 如果会话已过期，它会自己退出
"One replica must become the primary.": 必须有一个副本成为主副本。
"Each replica must print its role.": 每个副本都必须输出自己的角色。
"The backup must replace a crashed primary.": 主副本崩溃后，备份必须接替。
"that write was acknowledged": 那次写入已被确认
