import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { addressOf, inChinese, root } from './pages.mjs'

const details = (name) => [[`docs/reference/${name}.md`, 'Details', '细节']]

/**
 * The groups of the menu. Each document has its English title, its Chinese title where that differs,
 * and optionally the documents that are shown as its children.
 */
const menu = [
  [
    'Library and store',
    '成员管理库与存储',
    [
      [
        'packages/memberlist/README.md',
        'Members and messages',
        '成员与消息',
        [
          ...details('library'),
          ['docs/guides/hooks.md', 'Hooks', '钩子'],
          ['docs/guides/own-state.md', 'Replicate your own state', '复制你自己的状态'],
          ['docs/guides/hash-ring.md', 'A hash ring', '哈希环'],
          ['docs/operations/tuning.md', 'Tuning', '调优'],
        ],
      ],
      [
        'docs/guides/migration-from-go.md',
        'Join Go programs',
        '与 Go 程序互通',
        [...details('go-programs'), ['docs/reference/go-api.md', "Go's API", 'Go API 对照']],
      ],
      ['packages/kv/README.md', 'The store in your program', '在程序中使用存储'],
      ['docs/operations/keys-and-values.md', 'The store over HTTP', '通过 HTTP 使用存储'],
      ['docs/reference/store.md', 'The store in detail', '存储的细节'],
      ['docs/reference/warnings.md', 'Warnings', '警告'],
    ],
  ],
  [
    'Toolkit: start and deploy',
    '工具包：上手与部署',
    [
      ['docs/guides/start.md', 'Start in five minutes', '五分钟上手'],
      ['examples/production/README.md', 'A production service', '一个生产级服务'],
      ['docs/guides/deploy.md', 'Deploy', '部署', details('deploy')],
      [
        'docs/guides/coordinators.md',
        'Set up a coordinator',
        '配置协调器',
        details('coordinators'),
      ],
      ['docs/guides/health.md', 'Health and metrics', '健康检查与指标'],
      ['docs/guides/shutdown.md', 'Shutdown', '平滑退出', details('shutdown')],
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
      ['docs/guides/limiter.md', 'Limit requests', '限流', details('limiter')],
    ],
  ],
  [
    'Jobs, locks and objects',
    '任务、锁与对象',
    [
      ['docs/guides/run-once.md', 'Run it once', '只运行一次'],
      ['docs/guides/fencing.md', 'Fence your writes', '用 fence 保护写入', details('fencing')],
      ['docs/guides/objects.md', 'Live objects', '活动对象', details('objects')],
    ],
  ],
  [
    'Develop and debug',
    '开发与排查',
    [
      ['docs/guides/testing.md', 'Test failover', '测试故障转移'],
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
      ['docs/operations/inside.md', 'See inside', '查看内部状态'],
      ['docs/operations/systems.md', 'Systems and networks', '系统与网络'],
      ['docs/operations/security.md', 'Security', '安全'],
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
      ['docs/reference/options.md', 'Options and variables', '选项和环境变量'],
      ['docs/reference/agent.md', 'Agent flags', 'Agent 参数'],
      ['docs/reference/events.md', 'Events', '事件'],
      ['docs/reference/limits.md', 'Limits', '上限'],
      ['docs/reference/errors.md', 'Error codes', '错误码'],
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
    ],
  ],
]

const filesOf = (documents) =>
  documents.flatMap(([file, , , children = []]) => [file, ...filesOf(children)])

export function englishSidebar() {
  const listed = new Set(menu.flatMap(([, , documents]) => filesOf(documents)))
  const others = readdirSync(`${root}docs`, { recursive: true, encoding: 'utf8' })
    .map((file) => `docs/${file.replaceAll('\\', '/')}`)
    .filter((file) => file.endsWith('.md') && !/^docs\/(zh\/|api\/|index)/.test(file))
    .filter((file) => !listed.has(file))
    .sort()
  const groups = menu.map(([title, , documents]) => groupOf(title, documents))
  const more = others.map((file) => [file, headingOf(file)])
  return more.length === 0 ? groups : [...groups, groupOf('More', more)]
}

/** Has all that the English one has. What is not translated yet is marked, and leads to the English page. */
export function chineseSidebar() {
  return menu.map(([, title, documents]) => groupOf(title, documents.map(translated)))
}

function translated([file, english, chinese = english, children]) {
  const translation = inChinese(file)
  const title = translation === file ? `${chinese} <small>英文</small>` : chinese
  return [translation, title, title, children?.map(translated)]
}

function groupOf(text, documents) {
  const items = documents
    .filter(([file]) => existsSync(root + file))
    .map(([file, title, , children]) => ({
      ...(children === undefined ? { text: title } : groupOf(title, children)),
      link: `/${addressOf(file)}`,
    }))
  return { text, items }
}

function headingOf(file) {
  return /^# (.+)$/m.exec(readFileSync(root + file, 'utf8'))?.[1] ?? file
}
