import { markdownTable, ratiosOf, readResults } from './results.ts'

type Language = 'en' | 'zh'

/** A row of the READMEs: the range of the ratios in these rows of a benchmark's first table. */
interface Headline extends Record<Language, string> {
  readonly benchmark: string
  readonly rows: readonly number[]
}

const headlines: readonly Headline[] = [
  {
    benchmark: 'throughput',
    rows: [0, 1, 2],
    en: 'Small messages on one topic, to three subscribers',
    zh: '单个主题的小消息，三个订阅者',
  },
  {
    benchmark: 'throughput',
    rows: [3],
    en: 'The same over 1,000 topics',
    zh: '同上，分散到 1,000 个主题',
  },
  { benchmark: 'throughput', rows: [4], en: 'Messages of 64 KiB', zh: '64 KiB 的消息' },
  {
    benchmark: 'throughput',
    rows: [5],
    en: 'Requests, 50 at once, against `GET`',
    zh: '50 个并发请求，对比 `GET`',
  },
  { benchmark: 'throughput', rows: [6], en: 'Requests, one at a time', zh: '逐个发送的请求' },
  {
    benchmark: 'locks',
    rows: [0],
    en: 'Hand-overs of one lock among eight processes',
    zh: '八个进程争用一把锁时的交接次数',
  },
  {
    benchmark: 'per-request',
    rows: [1, 2, 3],
    en: 'HTTP requests per CPU second, each with one `publish`, `take` or `ask`',
    zh: '每 CPU 秒的 HTTP 请求数，每个请求调用一次 `publish`、`take` 或 `ask`',
  },
  {
    benchmark: 'per-request',
    rows: [4],
    en: 'The same with one free `lock`',
    zh: '同上，每个请求获取一把空闲的 `lock`',
  },
]

const words = {
  en: { head: ['Workload', 'Times Redis'], to: ' to ', slower: ' (slower)' },
  zh: { head: ['负载', '相对 Redis 的倍数'], to: ' 到 ', slower: '（更慢）' },
}

/** A row whose benchmark has not run keeps the figure that it has in the former table. */
export function headlineTable(language: Language, former: string): string {
  const rows = headlines.flatMap((headline) => {
    const name = headline[language]
    const line = former.split('\n').find((each) => each.startsWith(`| ${name} |`))
    const figure = figureOf(headline, language) ?? line?.split('|').at(-2)?.trim()
    return figure === undefined ? [] : [[name, figure]]
  })
  return markdownTable({ head: words[language].head, rows })
}

function figureOf({ benchmark, rows }: Headline, language: Language): string | undefined {
  const results = readResults(benchmark)
  if (results === undefined) return undefined
  const ratios = ratiosOf(results)
  if (rows.some((row) => row >= ratios.length)) return undefined
  const values = rows.map((row) => ratios[row].value)
  const [least, most] = [Math.min(...values).toFixed(1), Math.max(...values).toFixed(1)]
  const { to, slower } = words[language]
  return (least === most ? least : least + to + most) + (Number(most) < 1 ? slower : '')
}
