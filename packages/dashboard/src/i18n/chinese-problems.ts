const seeLog = 'Agent 内部出错，请查看它的日志。'
const badInput = '填写的内容无效，请更正后重试。'
const badRequest = 'Agent 无法处理这个请求。请刷新页面；如果经过代理，请检查代理是否改写了请求。'
const closing = '此 Agent 正在退出，请换一个 Agent。'
const keysAndLabel = '请确认双方的 gossip 密钥和集群标签一致。'

/**
 * The agent's errors are in English. These are Chinese versions, by code. Each says what happened
 * and what to do. `problemWords` has its own sentences for the remaining codes.
 */
export const chineseProblems: Readonly<Record<string, string>> = {
  ERR_ABORTED: '操作被中止，请稍后重试。',
  ERR_ADDRESS: '地址无效，请使用 HOST:PORT 的格式。',
  ERR_ADDRESS_IN_USE: '端口已被占用，请换一个端口启动 Agent。',
  ERR_BIND: '无法监听该地址，请改用本机的地址启动 Agent。',
  ERR_BODY: badInput,
  ERR_CLOSED: closing,
  ERR_CONDITION: '元数据可能已被别处修改，因此没有保存，请重试。',
  ERR_CONFIG: badInput,
  ERR_COORDINATOR: '协调器不可用，请查看 Agent 的日志。',
  ERR_DATA: '应用的 map 不接受这个键或值。请用 `hearsay map set` 写入 JSON。',
  ERR_DELEGATE: seeLog,
  ERR_DISCOVERY: seeLog,
  ERR_ENCODING: badRequest,
  ERR_FILE: '文件无法写入磁盘，请腾出空间或修复磁盘。',
  ERR_FOREIGN_HOST:
    'Agent 不接受通过这个域名访问。请改用 IP 地址，或在启动它时设置 HEARSAY_TOKEN。',
  ERR_FOREIGN_ORIGIN: 'Agent 拒绝了来自其他站点的请求。如有代理，请让它原样转发 Host 和 Origin。',
  ERR_HANDLER: '对方处理请求时出错，请查看该成员的日志。',
  ERR_HANDOVER:
    '键值没能交接完。请用原来的 --data-dir 重启此 Agent；如果没有数据目录，请核对键值并导入备份。',
  ERR_HEADER: badRequest,
  ERR_INTERNAL: seeLog,
  ERR_JOIN: `所有地址都加入失败。如果那里有成员在运行，${keysAndLabel}`,
  ERR_KEY:
    '密钥无效。新密钥须为 16、24 或 32 字节的 base64；启用或移除的密钥必须已经添加，且不能移除正在使用的密钥。',
  ERR_KV_ABORTED: '操作被中止，请查看该键是否已写入。',
  ERR_KV_CLOSED: closing,
  ERR_KV_CONDITION: '这个键已被别处修改，请查看新值后重试。',
  ERR_KV_FULL: '存储已满。请删除较大的键，或用更大的 --kv-max-bytes 启动所有 Agent。',
  ERR_KV_KEY: '键名无效，长度须为 1 到 512 字节。',
  ERR_KV_OPTION: '存活时间或确认数无效，请更正后重试。',
  ERR_KV_STORAGE: '磁盘拒绝写入，请腾出空间或修复磁盘。',
  ERR_KV_TOO_LARGE: '值太大，请缩小它，或拆分到多个键。',
  ERR_KV_UNKNOWN_KEY: '此 Agent 上没有这个键。',
  ERR_KV_UNSUPPORTED:
    '当前的存储不支持这个操作。写入需要 --data-dir 或 --in-memory，部分选项还需要 --kv native。',
  ERR_LEASE_LOST: seeLog,
  ERR_MEMBER_GONE: '该成员已不在集群中。',
  ERR_METHOD: badRequest,
  ERR_NAME: '名称无效，请换一个名称。',
  ERR_NAME_TAKEN: '此成员的名称已被占用，请用另一个 --name 启动 Agent。',
  ERR_NOT_FAILED: '该成员仍在运行，不能移除。请在它上面执行 `hearsay leave`。',
  ERR_NOT_FOUND: badRequest,
  ERR_NO_HANDLER: '没有成员处理这个请求。',
  ERR_NO_STORE: '此 Agent 没有键值存储，请换一个 Agent。',
  ERR_OVERLOAD: 'Agent 太忙，请稍后重试。',
  ERR_PROTOCOL: `对方拒绝了请求，${keysAndLabel}`,
  ERR_QUERY: badInput,
  ERR_REQUEST: badRequest,
  ERR_START: seeLog,
  ERR_TIMEOUT: '对方没有及时应答，请查看该成员的状态。',
  ERR_TLS_REQUIRED: '此 Agent 只接受 HTTPS，请改用 https:// 访问。',
  ERR_TOO_LARGE: '内容太大，请缩小后重试。',
  ERR_UNKNOWN_MEMBER: '没有这个成员。',
  ERR_UNKNOWN_VERSION: '这次写入的同步记录已过期。',
  ERR_UNREACHABLE: '连不上对方，请查看该成员的状态。',
}

/** Chinese versions, by code, of the reasons why one address could not be joined. */
export const chineseJoinProblems: Readonly<Record<string, string>> = {
  ERR_ADDRESS: '地址无效，或域名无法解析。',
  ERR_NAME_TAKEN: '此成员的名称已被占用。',
  ERR_PROTOCOL: `对方拒绝了请求，${keysAndLabel}`,
  ERR_TIMEOUT: '对方没有及时应答。',
  ERR_UNREACHABLE: `连不上对方，或连接被对方断开。如果对方在运行，${keysAndLabel}`,
}
