/**
 * Chinese translations of the agent's verdicts (diagnosed faults) and their explanations. The key
 * is the verdict's code, in some cases followed by its subject. The extra key `self` is used when
 * this agent itself is cut off, and `unused-key` when its saved keys override the given one.
 * `{others}` stands for the further members and addresses that the English text names.
 */
export const chineseVerdicts: Readonly<Record<string, readonly [text: string, why: string]>> = {
  failed: ['{names} 已崩溃。', '主机拒绝连接 gossip 端口：进程没有正常退出。'],
  hangs: ['{names} 停止响应。', '端口仍然开着，但进程没有应答。其他成员照常工作。'],
  'cut-off': [
    '{names} 已与其他成员断开。',
    '连主机也没有应答：网络中断，或机器已关机。恢复之前，在它上面写入的数据不会同步出来。',
  ],
  self: [
    '很可能是当前节点自己断开了。',
    '{names} 收不到任何成员的消息。其他成员不太可能同时失联，问题多半出在它自己。这里显示的其他成员状态已经过时，在这里写入的数据也无法同步出去。',
  ],
  split: [
    '{names} 与其他成员断开。',
    '它们同时失联，因此多半是两边之间的网络中断，而不是机器故障。重新连通之前，两边的写入互不可见。',
  ],
  'one-way': ['{names} 之间只有单向连通。', '两者之间有某个环节只放行一个方向的数据包。'],
  flaps: [
    '{names} 反复掉线。',
    '十分钟内多次疑似故障或失联，又都恢复：可能丢包，或进程停顿、反复重启。',
  ],
  'udp-blocked': [
    '{names} 只应答 TCP，不应答 UDP。',
    'gossip 已改走 TCP，连接数会增加。Go 成员和旧版本做不到这一点，会更晚发现崩溃。',
  ],
  overloaded: [
    '{names} 过载。',
    'CPU 太忙，定时器总是延迟。应答因此变慢，看起来像网络问题。请先解决这个问题。',
  ],
  'name-conflict': ['有两个进程使用同一个名称（{names}）。', '成员名称必须唯一。'],
  'wrong-key': ['有成员使用了不同的 gossip 密钥或标签（{names}）。', '双方无法解析对方的数据包。'],
  'wrong-key key': [
    '{names} 使用了不同的 gossip 密钥。',
    '双方无法解密对方的数据包{others}，请给它们配置相同的密钥。',
  ],
  'unused-key': [
    '{names} 没有使用启动时指定的 gossip 密钥。',
    '已保存的密钥优先于 --key 和 HEARSAY_KEY，而其他成员没有这个密钥{others}。',
  ],
  'wrong-key label': [
    '{names} 使用了不同的集群标签。',
    '标签不同的成员互不接受对方的数据包{others}。',
  ],
  'wrong-key missing-key': [
    '{names} 缺少当前节点用于加密的 gossip 密钥。',
    '进程仍在运行，但无法解密当前节点的消息。多半是轮换密钥时漏了一步{others}。',
  ],
  'degraded unencrypted': [
    '{names} 允许明文流量。',
    'gossipVerifyIncoming 或 gossipVerifyOutgoing 已关闭，密钥还不能保护集群的数据。',
  ],
  'wrong-key certificate': [
    '{names} 的 TLS 证书已过期。',
    '其他成员拒绝它的连接，因此双方都认为对方发生了故障。',
  ],
  stuck: [
    '{names} 的主线程没有响应。',
    'gossip 线程仍在应答，但应用已被阻塞。它负责的键已转交给其他进程。',
  ],
  clock: [
    '时钟不一致：{names}。',
    '设置了存活时间的键可能提前或延后过期，较早的写入也可能覆盖较新的写入。',
  ],
  degraded: [
    '{names} 处于降级状态。',
    '降级的进程仍在处理请求，但它在集群中的部分工作可能需要等待。',
  ],
  joining: [
    '{names} 正在加入集群。',
    '加入完成前进程尚未就绪：不会分配到键，claim 和锁也都要等待。',
  ],
  'memory-pressure': [
    '{names} 分给 hearsay 的内存即将用尽。',
    '用尽后，它会淘汰可以丢弃的数据，并拒绝新的调用。',
  ],
  'coordinator-missing': [
    '{names} 需要协调器。',
    '应用用到了认领、锁、单例或对象，又会到其他主机上寻找进程。没有协调器，这些调用都会失败，任务也就不会执行。',
  ],
  'lock-held': [
    '有调用在等待锁“{subject}”，持有者是 {names}。',
    '这把锁已被持有超过一分钟。持有者仍在续租，因此任务不返回，锁就不会释放。',
  ],
  'singleton-failing': [
    '单例任务“{subject}”在 {names} 上反复启动失败。',
    '最近几次启动都抛出了错误。该进程仍持有租约并不断重试，因此其他进程不会接手。',
  ],
  'object-stuck': [
    '对象“{subject}”卡在 {names} 上。',
    '它的某次调用、`open` 或 `close` 超过了 `timeoutMs`，排在后面的调用都会超时。',
  ],
  'job-failed': [
    '任务“{subject}”最近一次在 {names} 上运行失败。',
    '任务抛出了错误，这次运行不会重试。',
  ],
  'job-lost': [
    '任务“{subject}”最近一次运行没有完成（{names}）。',
    '进程在运行结束前退出或失联，或者集群没能及时裁定由谁运行。这次运行不会重试。',
  ],
  'data-gone': [
    '{names} 的数据目录已被删除，或其中的文件已丢失、损坏。',
    '它仍在运行，但退出后会丢失全部键值。',
  ],
  'degraded data-copy': [
    '{names} 使用另一个 Agent 数据目录的副本独自运行。',
    '原来的 Agent 当时仍在运行，因此副本没有加入它的集群，双方的写入互不同步。',
  ],
  'degraded link-unreachable': [
    '{names} 的链路端口无法连接。',
    'gossip 正常，但键值和消息要通过链路传输，因此无法送达。',
  ],
  'degraded tcp-blocked': ['{names} 只应答 UDP，不应答 TCP。', '新成员无法通过它加入集群。'],
  'degraded address-unreachable': [
    '其他成员连不上 {names} 通告的地址。',
    '该地址配置有误，或端口被防火墙拦截{others}。',
  ],
  'degraded local-failure': [
    '{names} 因本机资源不足而无法建立连接。',
    '文件描述符、本地端口或内存已耗尽{others}。',
  ],
  'degraded join-failed': [
    '{names} 没有连上任何一个加入地址。',
    '对方没有运行、端口不通，或双方的密钥、标签不一致{others}。',
  ],
  'degraded absent-member': [
    '{names} 还没有回来。',
    'Agent 重启之前，它还是集群的成员。在它回来之前，只保存在它那里的键都读不到。',
  ],
  'degraded wrong-key': [
    '{names} 因 gossip 密钥或标签不一致而无法加入集群。',
    '请改用与集群相同的密钥和标签{others}。',
  ],
  'degraded cut-off': ['{names} 与其他成员失联。', '请检查它的网络{others}。'],
  'degraded store': ['{names} 的键值存储拒绝写入。', '请检查它的磁盘和文件描述符上限{others}。'],
  'degraded joining': ['{names} 尚未就绪。', '它正在加入集群，请稍候。'],
  'degraded leaving': ['{names} 正在退出集群。', '它不再处于就绪状态。'],
  'degraded kv-copy-interrupted': [
    '{names} 可能缺少键，因为有成员在复制过程中消失了。',
    '请让那个成员带着数据恢复运行。如果数据已永久丢失，请用 hearsay forget 移除它，再导入备份。',
  ],
  'degraded kv-out-of-touch': [
    '{names} 重启后还有存储没有回来，因此拒绝条件写入。',
    '请启动缺席的成员。如果它们已永久下线，请用 hearsay forget 移除。',
  ],
  'degraded store-behind': [
    '{names} 尚未就绪。',
    '它还没有复制完其他成员的键值。如果一直如此，请检查 gossip 端口和链路端口的 TCP 连接。',
  ],
  'store-wire': [
    '{names} 与 Agent 之间的键值不互通。',
    '它使用 Go 示例的协议写入键值，而 Agent 默认使用自己的协议，因此双方都会忽略对方的写入。',
  ],
  store: ['{names} 的键值存储拒绝写入。', '磁盘拒绝写入，或存储已满。'],
}

/**
 * Chinese translations of the steps that the agent recommends for a diagnosed fault, keyed by the
 * agent's English sentence.
 */
export const chineseSteps: Readonly<Record<string, string>> = {
  'Check whether the lock is still held, and how many calls are waiting.':
    '查看锁是否仍被持有，以及有多少调用在等待。',
  "Read the holder's log. Its code may be waiting for a reply that never comes.":
    '查看持有者的日志：任务可能在等待一个永远不会到来的应答。',
  'If the work hangs, restart that process. That frees the lock.':
    '如果任务已挂起，重启该进程即可释放锁。',
  "Read that process's log: it has the error of each start.":
    '查看该进程的日志，其中有每次启动的错误。',
  'See whether it still fails.': '查看它是否仍在失败。',
  'If the cause is in that process alone, restart it. Another one then takes over.':
    '如果问题只出在该进程上，重启它，其他进程就会接手。',
  'See which objects of this type are stuck.': '查看这一类型中哪些对象卡住了。',
  "Read that process's log: it names the method that has not returned.":
    '查看该进程的日志，其中写明了哪个方法没有返回。',
  'Restart that process to free the object. If you set `stuckMs`, hearsay abandons a stuck object automatically.':
    '重启该进程以释放对象。设置 `stuckMs` 后，hearsay 会自动放弃这样的对象。',
  'Check whether earlier runs failed too.': '查看之前的运行是否也出了问题。',
  "Read that process's log, starting at the scheduled time of the run.":
    '查看该进程在计划运行时间之后的日志。',
  'Run the job by hand if it cannot wait. The next successful run clears this finding.':
    '如果不能等，请手动运行。下一次运行成功后，这条诊断会自动消失。',
  'Find out what uses the memory: `cluster.stats().memory` shows each kind of data.':
    '用 `cluster.stats().memory` 查看各部分的用量，找出占用来源。',
  'Keep less of that data, or give the process a larger heap with --max-old-space-size.':
    '减少这部分数据，或用 --max-old-space-size 给进程更大的堆。',
  "Set HEARSAY_COORDINATOR to a database's URL, or to `kubernetes`, and deploy again.":
    '把 HEARSAY_COORDINATOR 设为数据库的 URL 或 `kubernetes`，然后重新部署。',
  'If all processes run on one machine, `sqlite` is enough. For containers, use `sqlite:PATH` on a shared volume.':
    '如果所有进程都在同一台机器上，设为 `sqlite` 即可。容器请用 `sqlite:PATH`，并把文件放在共享的卷上。',
  'If this is the demo, stop it and start it like this.':
    '如果运行的是演示集群，请先停止，再这样启动。',
  'In a checkout, start the demo like this instead.': '在源码仓库里，请改用这条命令启动演示集群。',
  'Otherwise restart every agent with --kv go-example. Its store starts empty, so save the keys first.':
    '否则请加上 --kv go-example 重启所有 Agent。重启后存储是空的，请先导出键值。',
  'Find out why it exited: read the last lines of its log.': '看日志的最后几行，找出它退出的原因。',
  'Start it again.': '重新启动它。',
  'If it will not return, dismiss it.': '如果已永久下线，请移除它。',
  'Dismiss only members that have ended for good.': '只移除已经永久结束的成员。',
  'If they will not return, dismiss them.': '如果已永久下线，请移除它们。',
  'Check the state of the process. T means that it was stopped, and D that it is waiting for a disk.':
    '查看进程。状态 T：被人暂停；D：在等待磁盘。',
  'If it was stopped, resume it.': '如果是被暂停，让它继续运行。',
  'Otherwise restart it.': '否则重新启动它。',
  'Check whether you can ping its machine.': '它所在的机器有应答吗？',
  'On the console of that machine, check its addresses, routes and firewall.':
    '在它的控制台上检查地址、路由和防火墙。',
  'If the member stays missing after the network is repaired, join it again.':
    '网络已恢复，成员却没有回来？让它重新加入。',
  'Run the diagnosis on another member, and compare the results.': '换一个成员查看集群状态。',
  'Check the addresses, routes and firewall of this machine.': '检查本机的地址、路由和防火墙。',
  'If this member stays alone after the network is repaired, join the cluster again.':
    '网络已恢复，却仍然孤立？重新加入。',
  'Check whether you can ping one of them.': '从这里能连到其中任何一个吗？',
  'Trace the route to see where packets stop.': '看看路由在哪里中断。',
  'If they stay missing after the network is repaired, join one of them. The others then reconnect automatically.':
    '网络已恢复，它们却没有回来？加入其中一个即可，其余会自动恢复。',
  'Check that its gossip port is open for TCP and UDP, in both directions.':
    '它的 gossip 端口对 TCP 和 UDP 是否双向开放？',
  'Look for a firewall rule that blocks traffic between the members.': '检查两者之间的防火墙规则。',
  'Check whether its machine is short of CPU time.': '它所在的机器 CPU 够用吗？',
  'Find the processes that use the most CPU.': '查看是什么占用了 CPU。',
  'Stop those processes, or run fewer agents on that machine.':
    '停掉它，或在那台机器上少运行一些 Agent。',
  'Check for packet loss on the way to it.': '网络是否丢包？',
  'Watch its state changes as they happen. Press Ctrl-C to stop.':
    '持续观察它的上下线。按 Ctrl-C 结束。',
  'Stop one of the two processes, or restart it with a different --name.':
    '停掉其中一个，或用另一个 --name 启动。',
  'Compare the gossip key ids of this agent and the other member.': '对比两边密钥的编号。',
  'On an agent that has a key, replace it with `hearsay keys add`, `keys use` and `keys remove`.':
    '对已有密钥的 Agent，用 `hearsay keys add`、`keys use` 和 `keys remove` 换成正确的密钥。',
  'Restart any other process with the right HEARSAY_KEY.': '其他进程请用正确的 HEARSAY_KEY 重启。',
  'If this agent was down during a key rotation, switch to the given key.':
    '如果当前节点在轮换密钥期间停机，请改用启动时指定的密钥。',
  'Once it has rejoined, remove the old key.': '重新加入集群后，移除旧密钥。',
  'If it stays alone, compare its key ids with those of another member.':
    '如果仍然孤立，请对比它和其他成员的密钥编号。',
  'If that member has this key, let it encrypt with it.':
    '如果那个成员有这个密钥，让它改用此密钥加密。',
  'Give that key to each member that lacks it: with `hearsay keys add` for an agent, and in HEARSAY_KEY for any other process.':
    '把该密钥补给缺少它的每个成员：Agent 用 `hearsay keys add`，其他进程写入 HEARSAY_KEY。',
  'Or let this agent encrypt with a key that all members have. Then do the same on the other members.':
    '或者让当前节点改用所有成员都有的密钥加密，再在其他成员上做同样的操作。',
  'Restart this agent with the label of the cluster that it should join, in --label or HEARSAY_LABEL.':
    '把 --label 或 HEARSAY_LABEL 改为要加入的集群的标签，然后重启当前节点。',
  "If this agent's label is the right one, restart the other side with it instead.":
    '如果当前节点的标签没有错，请改用这个标签重启对方。',
  'Restart that member with the label of this cluster.': '用本集群的标签重新启动那个成员。',
  'Once all members have the key, remove gossipVerifyOutgoing=false and restart them in turn.':
    '所有成员都有密钥后，去掉 gossipVerifyOutgoing=false，并逐个重启。',
  'Then remove gossipVerifyIncoming=false, and restart them again.':
    '再去掉 gossipVerifyIncoming=false，并再次逐个重启。',
  'Renew its certificate files. An agent reads them within five seconds, without a restart.':
    '更新它的证书文件。Agent 会在五秒内读取，无需重启。',
  'Find the thread that uses the most CPU.': '查看是哪个线程占用了 CPU。',
  'If the main thread stays blocked, restart the process.': '若主线程一直不恢复，请重启进程。',
  'Compare its clock with the clock of this machine.': '对比它的时间和这里的时间。',
  'Turn on time synchronisation (NTP) on that machine.': '在那台机器上启用时间同步（NTP）。',
  'See which keys take the most space.': '看看哪些键占用了空间。',
  'Delete some, or give every store a higher limit: --kv-max-bytes, or maxBytes in a program.':
    '删除一些，或调高所有存储的上限：Agent 用 --kv-max-bytes，程序用 maxBytes。',
  'If no other member has its keys, save them before it stops.':
    '如果其他成员没有这些键，请在它停止之前先导出。',
  'Restart it. It copies the keys of the members that run.': '重新启动它，它会从在线的成员复制键。',
  'If you saved the keys, load them.': '如果导出过键，再把它们导入。',
  'If it belongs in that cluster, restart it with --join and the address of a member.':
    '如果它应当属于那个集群，请带上 --join 和某个成员的地址重新启动它。',
  'If it is meant to stay alone, stop it and delete members.json in its data directory.':
    '如果它本来就该独自运行，请停止它，并删除其数据目录中的 members.json。',
  'Check that its link port is open for TCP.': '它的链路端口对 TCP 开放吗？',
  'Open that port in the firewall, or correct --advertise-link-port on that member.':
    '在防火墙中开放该端口，或更正那个成员的 --advertise-link-port。',
  'Restart it with an --advertise address that the others can reach, or open that port.':
    '把 --advertise 改为其他成员能访问的地址后重启，或开放该端口。',
  'Check that --join lists gossip ports, and that --bind is an address on their network.':
    '确认 --join 里写的是 gossip 端口，并且 --bind 是同一网络中的地址。',
  'If this is the first member, start the others. The agent keeps trying to reach them.':
    '如果它是第一个成员，请启动其他成员。它会一直重试。',
  "If the problem persists, read that agent's log.": '如果一直如此，请查看那个 Agent 的日志。',
  "Compare that process's open files and sockets with its limits, and raise the limits.":
    '查看该进程打开的文件和套接字是否已达上限，并调高上限。',
  'Check whether the disk is full or read-only.': '磁盘已满，还是只读？',
  'Free some disk space. The member then accepts writes again automatically.':
    '腾出空间后，写入会自动恢复。',
}
