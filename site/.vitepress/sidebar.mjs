import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { addressOf, inChinese, root } from './pages.mjs'

/** Groups of the menu, and the documents in them, with titles in English and in Chinese where that differs. */
const menu = [
  [
    'Begin',
    '开始',
    [
      ['docs/guides/start.md', 'Start in five minutes', '五分钟上手'],
      ['docs/internals/failure-detection.md', 'How it works', '工作原理'],
    ],
  ],
  [
    'Toolkit',
    '工具包',
    [
      ['docs/guides/topics.md', 'Tell everyone', '通知所有进程'],
      ['docs/guides/requests.md', 'Ask one process', '询问一个进程'],
      ['docs/guides/run-once.md', 'Run it once', '只运行一次'],
      ['docs/guides/presence.md', 'Who is online', '谁在线'],
      ['docs/guides/maps.md', 'Shared state', '共享状态'],
      ['docs/guides/limiter.md', 'Limit requests', '限流'],
    ],
  ],
  [
    'With what you have',
    '接入现有工具',
    [
      ['docs/adapters/next.md', 'Next.js'],
      ['docs/adapters/socket.io.md', 'Socket.IO'],
      ['docs/adapters/crossws.md', 'WebSockets'],
      ['docs/adapters/graphql.md', 'GraphQL'],
      ['docs/adapters/mqtt.md', 'MQTT'],
      ['docs/adapters/node-cron.md', 'node-cron'],
      ['docs/adapters/caches.md', 'Caches', '缓存'],
      ['docs/adapters/rate-limits.md', 'Rate limiters', '限流器'],
      ['docs/guides/other-languages.md', 'Other languages', '其他语言'],
    ],
  ],
  [
    'Coming from',
    '从其他方案迁移',
    [
      ['docs/guides/from-redis.md', 'Redis'],
      ['docs/from-etcd-and-consul.md', 'etcd and Consul', 'etcd 和 Consul'],
      ['docs/guides/migration-from-go.md', "Go's memberlist", 'Go 的 memberlist'],
    ],
  ],
  [
    'Run it',
    '部署和运维',
    [
      ['docs/operations/agent.md', 'The agent', 'Agent'],
      ['docs/operations/agent.md', 'Operations', '运维'],
      ['docs/operations/keys-and-values.md', 'Keys and values', '键和值'],
      ['docs/operations/systems.md', 'Systems and networks', '系统与网络'],
      ['docs/operations/security.md', 'Security', '安全'],
      ['docs/operations/tuning.md', 'Tuning', '调优'],
      ['docs/operations/simulator.md', 'The simulator', '模拟器'],
    ],
  ],
  [
    'Reference',
    '参考',
    [
      ['site/reference/toolkit.md', 'hearsay'],
      ['site/reference/http-api.md', 'HTTP API'],
      ['site/reference/memberlist.md', '@hearsay/memberlist'],
      ['site/reference/kv.md', '@hearsay/kv'],
      ['site/reference/settings.md', 'Settings', '设置'],
      ['site/reference/errors.md', 'Error codes', '错误代码'],
      ['site/reference/metrics.md', 'Metrics', '指标'],
      ['site/reference/commands.md', 'Commands', '命令'],
    ],
  ],
  [
    'Look inside',
    '深入了解',
    [
      ['docs/internals/protocol.md', 'The protocol', '协议'],
      ['docs/run-once.md', 'Claims and singletons', 'claim 和 singleton'],
      ['docs/internals/links.md', 'Links', '链路'],
      ['docs/internals/kv.md', 'The replicated map', '映射'],
      ['docs/kv-storage.md', 'Storage on disk', '磁盘存储'],
      ['docs/architecture.md', 'Architecture', '架构'],
      ['docs/decisions/README.md', 'Decisions', '设计决策'],
    ],
  ],
  [
    'Evidence',
    '依据',
    [
      ['docs/benchmarks.md', 'Benchmarks', '性能测试'],
      ['docs/internals/chaos.md', 'Faults on real processes', '真实进程的故障测试'],
      ['docs/internals/evidence.md', 'Experiments', '实验依据'],
    ],
  ],
]

export function englishSidebar() {
  const listed = new Set(menu.flatMap(([, , documents]) => documents.map(([file]) => file)))
  const others = readdirSync(`${root}docs`, { recursive: true, encoding: 'utf8' })
    .map((file) => `docs/${file.replaceAll('\\', '/')}`)
    .filter((file) => file.endsWith('.md') && !/^docs\/(zh\/|index)/.test(file))
    .filter((file) => !listed.has(file))
    .sort()
  const groups = menu.map(([title, , documents]) => groupOf(title, documents))
  const more = others.map((file) => [file, headingOf(file)])
  return more.length === 0 ? groups : [...groups, groupOf('More', more)]
}

/** Has all that the English one has. What is not translated yet is marked, and leads to the English page. */
export function chineseSidebar() {
  return menu.map(([, title, documents]) =>
    groupOf(
      title,
      documents.map(([file, english, chinese = english]) => {
        const translation = inChinese(file)
        return translation === file
          ? [file, `${chinese} <small>英文</small>`]
          : [translation, chinese]
      }),
    ),
  )
}

function groupOf(text, documents) {
  const items = documents
    .filter(([file]) => existsSync(root + file))
    .map(([file, title]) => ({ text: title, link: `/${addressOf(file)}` }))
  return { text, items }
}

function headingOf(file) {
  return /^# (.+)$/m.exec(readFileSync(root + file, 'utf8'))?.[1] ?? file
}
