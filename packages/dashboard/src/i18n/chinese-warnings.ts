const sameKey = '请给双方配置相同的 gossip 密钥。'
const sameLabel = '如果双方属于同一个集群，请配置相同的标签。'
const upgrade = '请升级版本较旧的一方。'
const rename = '请给其中一个进程改名。'
const forged = '请查明发送方，并轮换 gossip 密钥。'
const seeLog = '请查看 Agent 的日志。'

/** The agent's warnings are in English. These are Chinese versions, by code. */
export const chineseWarnings: Readonly<Record<string, readonly [cause: string, advice: string]>> = {
  undecryptable: ['对方使用了未知的 gossip 密钥', sameKey],
  'no-key': ['对方启用了加密，而此成员没有密钥', sameKey],
  plaintext: ['对方没有加密，而此成员要求加密', sameKey],
  'label-mismatch': ['对方的集群标签不同', sameLabel],
  'label-missing': ['对方没有集群标签，而此成员有', sameLabel],
  'label-unexpected': ['对方有集群标签，而此成员没有', sameLabel],
  version: ['对方的协议版本不兼容', upgrade],
  'encryption-version': ['对方的加密版本不兼容', upgrade],
  'address-not-allowed': ['对方的地址不在允许的网段内', '如需放行，请修改 cidrsAllowed。'],
  'name-conflict': ['两个进程使用了相同的名称', rename],
  'name-taken': ['另一个进程占用了此成员的名称', rename],
  'incarnation-jump': ['收到疑似伪造的 gossip 消息，已忽略', forged],
  overload: ['队列已满，部分消息被丢弃', '请检查 CPU 是否不足，或对方是否发送过多。'],
  'unknown-type': ['有不是成员的程序连接了 gossip 端口', '请检查该程序是否配错了端口。'],
  checksum: ['数据包在传输中损坏', '如果反复出现，请检查网络。'],
  'udp-blocked': ['对方只应答 TCP，不应答 UDP', '请双向放行 gossip 端口的 UDP 流量。'],
  'links-blocked': ['对方的链路端口不通或太慢', '请双向放行该 TCP 端口。'],
  'links-crowded': ['成员数超过了链路数上限，消息可能延迟', '请拆分集群。'],
  'exchange-failed': ['与其他成员交换状态失败', '请确认端口已放行，且通告的地址可以访问。'],
  'metadata-record': [
    'Go 程序读到的元数据末尾附有链路信息',
    '请用 json.Decoder 读取 JSON，或者使用 --no-links。',
  ],
  transport: ['TLS 证书被拒绝，或文件描述符已耗尽', '请检查证书的有效期和 `ulimit -n`。'],
  'callback-failed': ['监听器或钩子执行出错', seeLog],
  stalled: ['进程停顿了一段时间', '如果反复出现，请检查 CPU 是否不足。'],
  'events-missed': ['事件读取不及时，漏掉了一部分', '成员的状态请以“成员”页为准。'],
  'data-copy': [
    '数据目录是另一个成员的副本，因此没有加入它的集群',
    '如需加入，请带上 --join 重启。',
  ],
  'data-gone': [
    '数据目录已被删除或缺少文件，退出后会丢失全部键值',
    '如果其他成员没有这些键，请先用 `hearsay kv export` 导出，再重启。',
  ],
  'kv-callback-failed': ['存储的监听器执行出错', seeLog],
  'kv-clock': ['时钟与其他成员相差过大', '请启用时间同步（NTP）。'],
  'kv-copy-interrupted': [
    '还没同步完，对方就下线了，部分键可能缺失',
    '请用原来的数据目录重启对方，或从备份恢复。',
  ],
  'kv-damaged': ['存储文件损坏，已重建，读不出的键只能从其他成员同步', '请检查磁盘。'],
  'kv-delete-ignored': ['空间不足，有一次删除没能记录', '请调大 --kv-max-bytes，或检查磁盘。'],
  'kv-deleted': [
    '大量键早已在其他成员上删除，现已丢弃',
    '如果是误删，请在日志中找到备份文件，用 `hearsay kv import` 恢复。',
  ],
  'kv-forged': ['收到疑似伪造的写入', forged],
  'kv-full': ['存储已满', '请删除较大的键，或调大 --kv-max-bytes。'],
  'kv-kept': ['保留了一些可能早已被删除的键', '请核对这些键，删除不需要的。'],
  'kv-malformed': ['无法解析对方同步来的键值', '请确认双方的版本和 --kv 参数一致。'],
  'kv-missed': ['对方可能漏掉了部分写入', '请重新写入这些键，或清空对方的存储后重启它。'],
  'kv-overload': ['磁盘跟不上写入速度，部分写入被拒绝', '请降低写入频率，或换用更快的磁盘。'],
  'kv-replaced': ['同一个成员挂载了第二个存储，第一个已关闭', '请让每个存储各用一个成员。'],
  'kv-storage': ['磁盘拒绝写入', '请腾出空间或修复磁盘，之后会自动恢复。'],
  'kv-unsent': ['退出时，最近的写入还没有得到其他成员确认', '用原来的数据目录重启后会自动补发。'],
  'kv-wire': [
    '对方使用 Go 示例的协议，它的写入会被忽略',
    '请加上 --kv go-example 启动所有 Agent（演示集群：hearsay cluster --kv go-example 或 npm start -- --kv go-example）。',
  ],
}
