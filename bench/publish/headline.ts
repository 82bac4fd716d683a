// The two tables of the READMEs.
import { whole } from '../support/report.mjs'
import { markdownTable, type Pair, type Results } from './results.ts'

type Language = 'en' | 'zh'

interface Headline extends Record<Language, string> {
  readonly benchmark: string
  /** The names under which the benchmark keeps the figures. Several give a range. */
  readonly ids: readonly string[]
}

interface Cost extends Headline {
  readonly unit: string
}

const rates: readonly Headline[] = [
  {
    benchmark: 'throughput',
    ids: ['json', 'bytes', 'date'],
    en: 'Small messages on one topic, to three subscribers',
    zh: '单个主题的小消息，三个订阅者',
  },
  {
    benchmark: 'throughput',
    ids: ['topics'],
    en: 'The same over 1,000 topics',
    zh: '同上，分散到 1,000 个主题',
  },
  { benchmark: 'throughput', ids: ['large'], en: 'Messages of 64 KiB', zh: '64 KiB 的消息' },
  {
    benchmark: 'throughput',
    ids: ['requests'],
    en: 'Requests, 50 at once, against `GET`',
    zh: '50 个并发请求，对比 `GET`',
  },
  {
    benchmark: 'throughput',
    ids: ['request'],
    en: 'Requests, one at a time',
    zh: '逐个发送的请求',
  },
  {
    benchmark: 'locks',
    ids: ['turns'],
    en: 'Turns of eight processes at one lock, with 5 ms of work',
    zh: '八个进程轮流持有一把锁的次数，每次工作 5 ms',
  },
  {
    benchmark: 'per-request',
    ids: ['publish'],
    en: 'HTTP requests per CPU second, each with one `publish`',
    zh: '每 CPU 秒的 HTTP 请求数，每个请求调用一次 `publish`',
  },
  {
    benchmark: 'per-request',
    ids: ['ask'],
    en: 'The same with one `ask`',
    zh: '同上，每个请求调用一次 `ask`',
  },
  {
    benchmark: 'per-request',
    ids: ['take'],
    en: 'The same with one `take` from an exact limiter',
    zh: '同上，每个请求调用一次精确限流器的 `take`',
  },
  {
    benchmark: 'per-request',
    ids: ['reserved'],
    en: 'The same with one `take` on a busy key, with `exact: false`',
    zh: '同上，每个请求对繁忙的键调用一次 `take`，使用 `exact: false`',
  },
  {
    benchmark: 'per-request',
    ids: ['lock'],
    en: 'The same with one free `lock`',
    zh: '同上，每个请求获取一把空闲的 `lock`',
  },
]

const costs: readonly Cost[] = [
  {
    benchmark: 'footprint',
    ids: ['memory'],
    unit: 'MiB',
    en: 'Memory of a process after joining',
    zh: '进程加入集群后的内存',
  },
  {
    benchmark: 'footprint',
    ids: ['settled'],
    unit: 'MiB',
    en: 'The same after idling',
    zh: '同上，空闲一段时间之后',
  },
  {
    benchmark: 'footprint',
    ids: ['start'],
    unit: 'ms',
    en: 'CPU to start and join',
    zh: '启动并加入集群的 CPU 时间',
  },
  {
    benchmark: 'calls',
    ids: ['publish, median'],
    unit: 'ms',
    en: 'Median latency of a message, at 1,000 a second',
    zh: '每秒 1,000 条消息时，延迟的中位数',
  },
  {
    benchmark: 'calls',
    ids: ['publish, 99th percentile'],
    unit: 'ms',
    en: 'Its 99th percentile',
    zh: '同上，第 99 百分位',
  },
  {
    benchmark: 'calls',
    ids: ['ask, median'],
    unit: 'ms',
    en: 'Median latency of a request, at 1,000 a second',
    zh: '每秒 1,000 个请求时，延迟的中位数',
  },
  {
    benchmark: 'locks',
    ids: ['wait'],
    unit: 'ms',
    en: 'Longest wait of eight processes for one lock',
    zh: '八个进程争用一把锁时的最长等待',
  },
]

const words = {
  en: {
    rates: ['Workload', 'Times Redis'],
    costs: ['Cost', 'With hearsay', 'With Redis'],
    to: ' to ',
    slower: ' (slower)',
    more: (percent: number) => ` (${percent} % more)`,
  },
  zh: {
    rates: ['负载', '相对 Redis 的倍数'],
    costs: ['开销', '使用 hearsay', '使用 Redis'],
    to: ' 到 ',
    slower: '（更慢）',
    more: (percent: number) => `（多 ${percent}%）`,
  },
}

/** Renews the rows of one benchmark. The others stay as they are in the former tables. */
export function headlineTables(
  language: Language,
  former: string,
  benchmark: string,
  { results }: Results,
): string {
  function table<Row extends Headline>(
    head: string[],
    headlines: readonly Row[],
    cellsOf: (pairs: Pair[], headline: Row) => string[],
  ): string[] {
    const rows = headlines.flatMap((headline) => {
      const name = headline[language]
      if (headline.benchmark === benchmark) {
        const pairs = headline.ids.map((id) => results[id])
        return [[name, ...cellsOf(pairs, headline)]]
      }
      const line = former.split('\n').find((each) => each.startsWith(`| ${name} |`))
      return line === undefined ? [] : [line.slice(2, -2).split(' | ')]
    })
    return rows.length === 0 ? [] : [markdownTable({ head, rows })]
  }
  return [
    ...table(words[language].rates, rates, (pairs) => [rateCell(pairs, language)]),
    ...table(words[language].costs, costs, ([pair], { unit }) => costCells(pair, unit, language)),
  ].join('\n\n')
}

function rateCell(pairs: Pair[], language: Language): string {
  const ratios = pairs.map(({ ours, redis }) => ours / redis)
  const [least, most] = [Math.min(...ratios).toPrecision(2), Math.max(...ratios).toPrecision(2)]
  const { to, slower } = words[language]
  return (least === most ? least : least + to + most) + (Number(most) < 1 ? slower : '')
}

function costCells({ ours, redis }: Pair, unit: string, language: Language): string[] {
  const amount = (value: number): string =>
    `${value < 10 ? value.toFixed(2) : whole(value)} ${unit}`
  const percent = Math.round(100 * (ours / redis - 1))
  return [amount(ours) + (percent > 0 ? words[language].more(percent) : ''), amount(redis)]
}
