import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { addressOf, inChinese, root } from './pages.mjs'

/** Groups of the menu, and the documents in them, with titles in English and in Chinese where that differs. */
const menu = [
  [
    'Library and store',
    '成员管理库与存储',
    [
      ['packages/memberlist/README.md', 'Members and messages', '成员与消息'],
      ['docs/guides/migration-from-go.md', 'Join Go programs', '与 Go 程序互通'],
      ['packages/kv/README.md', 'The store in your program', '在程序中使用存储'],
      ['docs/operations/keys-and-values.md', 'The store over HTTP', '通过 HTTP 使用存储'],
    ],
  ],
  [
    'Toolkit: start and deploy',
    '工具包：上手与部署',
    [
      ['docs/guides/start.md', 'Start in five minutes', '五分钟上手'],
      ['docs/guides/production.md', 'A production service', '一个生产级服务'],
      ['docs/guides/deploy.md', 'Deploy', '部署'],
      ['docs/guides/coordinators.md', 'Set up a coordinator', '配置协调器'],
      ['docs/guides/health.md', 'Health and metrics', '健康检查与指标'],
      ['docs/guides/shutdown.md', 'Shutdown', '平滑退出'],
    ],
  ],
  [
    'Messages and state',
    '消息与状态',
    [
      ['docs/guides/topics.md', 'Publish and subscribe', '发布与订阅'],
      ['docs/guides/requests.md', 'Requests', '请求'],
      ['docs/guides/presence.md', 'Who is online', '在线状态'],
      ['docs/guides/maps.md', 'Shared state', '共享状态'],
      ['docs/guides/streams.md', 'Resumable streams', '可续读的流'],
      ['docs/guides/limiter.md', 'Limit requests', '限流'],
    ],
  ],
  [
    'Jobs, locks and objects',
    '任务、锁与对象',
    [
      ['docs/guides/run-once.md', 'Run it once', '只运行一次'],
      ['docs/guides/fencing.md', 'Fence your writes', '用 fence 保护写入'],
      ['docs/guides/objects.md', 'Live objects', '活动对象'],
    ],
  ],
  [
    'Develop and debug',
    '开发与排查',
    [
      ['docs/guides/testing.md', 'Test failover', '测试故障转移'],
      ['docs/guides/inside.md', 'See inside', '查看内部状态'],
      ['docs/guides/tracing.md', 'Tracing and errors', '链路追踪与错误'],
      ['docs/guides/toolchains.md', 'Bundlers and hot reload', '打包与热重载'],
      ['docs/guides/other-languages.md', 'Other languages', '其他语言'],
    ],
  ],
  [
    'Adapters',
    '适配器',
    [
      ['docs/adapters/next.md', 'Next.js'],
      ['docs/adapters/nestjs.md', 'NestJS'],
      ['docs/adapters/socket.io.md', 'Socket.IO'],
      ['docs/adapters/crossws.md', 'WebSockets'],
      ['docs/adapters/graphql.md', 'GraphQL'],
      ['docs/adapters/mqtt.md', 'MQTT'],
      ['docs/adapters/node-cron.md', 'node-cron'],
      ['docs/adapters/caches.md', 'Caches', '缓存'],
      ['docs/adapters/rate-limits.md', 'Rate limiters', '限流器'],
    ],
  ],
  [
    'Migrating',
    '迁移',
    [
      ['docs/guides/from-redis.md', 'Redis, etcd, Consul'],
      ['docs/upgrading.md', 'Earlier releases', '旧版本'],
    ],
  ],
  [
    'Operations',
    '运维',
    [
      ['docs/operations/agent.md', 'The agent', 'Agent'],
      ['docs/operations/monitoring.md', 'Monitoring', '监控'],
      ['docs/operations/runbook.md', 'Runbook', '故障处理'],
      ['docs/operations/coordinators.md', 'Operate a coordinator', '协调器的运维'],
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
      ['docs/contents.md', 'All pages', '全部页面'],
      ['docs/reference/glossary.md', 'Glossary', '术语表'],
      ['docs/reference/guarantees.md', 'Guarantees', '保证'],
      ['docs/reference/vote.md', 'The vote among the peers', '进程间投票'],
      ['docs/reference/maps.md', 'Maps in detail', 'Map 的细节'],
      ['docs/reference/objects.md', 'Live objects in detail', '活动对象的细节'],
      ['docs/reference/coordinators.md', 'Coordinators in detail', '协调器的细节'],
      ['docs/reference/run-once.md', 'Singletons and locks in detail', '单例和锁的细节'],
      ['docs/reference/topics.md', 'Topics in detail', '主题的细节'],
      ['docs/reference/requests.md', 'Requests in detail', '请求的细节'],
      ['docs/reference/presence.md', 'Presence in detail', '在线状态的细节'],
      ['docs/reference/inside.md', 'Inspecting a cluster in detail', '查看内部状态的细节'],
      [
        'docs/reference/from-redis.md',
        'Keys and locks, compared with Redis',
        '键和锁：与 Redis 的对比',
      ],
      ['docs/reference/go-programs.md', 'Go programs in detail', 'Go 程序的细节'],
      ['docs/reference/toolchains.md', 'Signals, threads and copies', '信号、线程与多份副本'],
      ['docs/reference/tracing.md', 'Tracing in detail', '链路追踪的细节'],
      ['docs/reference/limiter.md', 'Rate limits in detail', '限流的细节'],
      ['docs/reference/streams.md', 'Streams in detail', '流的细节'],
      ['docs/reference/shutdown.md', 'The shutdown in detail', '退出的细节'],
      ['docs/reference/deploy.md', 'Deploys in detail', '部署的细节'],
      ['docs/reference/production.md', 'The example in detail', '生产环境示例的细节'],
      ['docs/reference/options.md', 'Options and variables', '选项和环境变量'],
      ['docs/reference/agent.md', 'Agent flags', 'Agent 参数'],
      ['docs/reference/events.md', 'Events', '事件'],
      ['docs/reference/limits.md', 'Limits', '上限'],
      ['docs/reference/errors.md', 'Error codes', '错误码'],
      ['docs/reference/go-api.md', "Go's API", 'Go API 对照'],
      ['docs/benchmarks.md', 'Benchmarks', '基准测试'],
    ],
  ],
  [
    'API',
    'API',
    [
      ['docs/api/index.md', 'All entry points', '全部入口'],
      ['docs/api/@hearsay.memberlist.md', '@hearsay/memberlist'],
      ['docs/api/@hearsay.kv.md', '@hearsay/kv'],
      ['docs/api/@hearsay.serf.md', '@hearsay/serf'],
      ['docs/api/hearsay.md', 'hearsay'],
      ['docs/api/hearsay.testing.md', 'hearsay/testing'],
      ['site/reference/http-api.md', 'HTTP API'],
      ['site/reference/metrics.md', 'Metrics', '指标'],
      ['site/reference/commands.md', 'Commands', '命令'],
    ],
  ],
  [
    'Internals',
    '内部实现',
    [
      ['docs/architecture.md', 'Architecture', '架构'],
      ['docs/internals/decisions.md', 'Decisions', '设计决策'],
      ['docs/internals/failure-detection.md', 'Failure detection', '故障检测'],
      ['docs/internals/protocol.md', 'The gossip protocol', '协议'],
      ['docs/internals/links.md', 'Links', '链路'],
      ['docs/internals/leases.md', 'Leases', '租约'],
      ['docs/internals/kv.md', 'Replication and storage', '复制与存储'],
      ['docs/internals/chaos.md', 'Fault tests', '故障测试'],
      ['docs/internals/platforms.md', 'Tests of deployments', '部署测试'],
      ['docs/internals/costs.md', 'Costs of single features', '各项功能的开销'],
      ['docs/internals/evidence.md', 'Experiments', '实验'],
    ],
  ],
]

/** Pages that only keep old links working. */
const moved = new Set(['docs/operations/incidents.md'])

export function englishSidebar() {
  const listed = new Set(menu.flatMap(([, , documents]) => documents.map(([file]) => file)))
  const others = readdirSync(`${root}docs`, { recursive: true, encoding: 'utf8' })
    .map((file) => `docs/${file.replaceAll('\\', '/')}`)
    .filter((file) => file.endsWith('.md') && !/^docs\/(zh\/|api\/|index)/.test(file))
    .filter((file) => !listed.has(file) && !moved.has(file))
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
