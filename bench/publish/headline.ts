// The table of the READMEs.
import { whole } from '../support/report.mjs'
import { markdownTable, type Pair, type Results, strongestRival } from './results.ts'

type Language = 'en' | 'zh'

interface Headline extends Record<Language, string> {
  readonly benchmark: string
  /** The name under which the benchmark keeps the figures. */
  readonly id: string
  /** A figure with a unit is a cost, and one without is a rate. */
  readonly unit?: string
}

const headlines: readonly Headline[] = [
  {
    benchmark: 'crash',
    id: 'median, 1 of 5',
    unit: 's',
    en: 'Library: 1 of 5 processes is killed, until all others know',
    zh: '成员管理库：5 个进程中有 1 个被杀死，其余成员全部得知所需的时间',
  },
  {
    benchmark: 'crash',
    id: 'median, 20 of 60',
    unit: 's',
    en: 'The same for 20 of 60',
    zh: '同上，60 个中有 20 个被杀死',
  },
  {
    benchmark: 'memory',
    id: 'headline',
    unit: 'MiB',
    en: 'Memory of a process with 10,000 members',
    zh: '10,000 个成员时进程的内存',
  },
  {
    benchmark: 'store-runs',
    id: 'durable',
    en: 'Store: writes to two disks per CPU second, once warmed up',
    zh: '存储：预热后每 CPU 秒写入两块磁盘的次数',
  },
  {
    benchmark: 'store-backup',
    id: 'backup of 1000000',
    unit: 's',
    en: 'CPU time to back up a million keys',
    zh: '备份一百万个键的 CPU 时间',
  },
  {
    benchmark: 'throughput',
    id: 'json',
    en: 'Toolkit: small messages per second, 200 at once, to three subscribers',
    zh: '工具包：每秒发给三个订阅者的小消息，每批 200 条',
  },
  {
    benchmark: 'throughput',
    id: 'large',
    en: 'The same with 64 KiB each, 20 at once',
    zh: '同上，每条 64 KiB，每批 20 条',
  },
]

const words = {
  en: {
    head: ['Measured', 'hearsay', 'Compared with', 'hearsay is'],
    better: (times: string) => `${times}× better`,
    worse: (times: string) => `**${times}× worse**`,
    range: (least: string, most: string) => `${least} to ${most}× as fast`,
  },
  zh: {
    head: ['指标', 'hearsay', '对比对象', '结果'],
    better: (times: string) => `领先 ${times}×`,
    worse: (times: string) => `**落后 ${times}×**`,
    range: (least: string, most: string) => `对方的 ${least} 至 ${most} 倍`,
  },
}

/** Renews the rows of one benchmark. The others stay as they are in the former table. */
export function headlineTable(
  language: Language,
  former: string,
  benchmark: string,
  { results }: Results,
): string {
  const rows = headlines.flatMap((headline) => {
    const name = headline[language]
    if (headline.benchmark === benchmark && headline.id in results) {
      return [[name, ...cellsOf(results[headline.id], headline, language)]]
    }
    const line = former.split('\n').find((each) => each.startsWith(`| ${name} |`))
    return line === undefined ? [] : [line.slice(2, -2).split(' | ')]
  })
  return markdownTable({ head: words[language].head, rows })
}

function cellsOf(pair: Pair, { unit }: Headline, language: Language): string[] {
  const { name: rival, figure: theirs } = strongestRival(pair, unit === undefined ? 'rate' : 'cost')
  const rounded = (value: number): string => (value < 10 ? value.toPrecision(2) : whole(value))
  const amount = (value: number): string => rounded(value) + (unit === undefined ? '' : ` ${unit}`)
  const lead = unit === undefined ? pair.ours / theirs : theirs / pair.ours
  const { better, worse, range } = words[language]
  const verdict = lead >= 1 ? better(rounded(lead)) : worse(rounded(1 / lead))
  const { leads } = pair
  const ofRuns = leads && range(Math.min(...leads).toFixed(2), Math.max(...leads).toFixed(2))
  return [amount(pair.ours), `${rival}: ${amount(theirs)}`, ofRuns ?? verdict]
}
