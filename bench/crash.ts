// How long it takes until every survivor knows that processes were killed, with Go and with hearsay.
//   npm run bench -- crash
//   npm run bench -- crash --turns 9
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Process } from './support/process.mjs'
import { median, progress, Report, readFlags } from './support/report.mjs'

const TITLE = 'Crashes'
/** For the news of the last join to be gossiped. A random second is added, to vary the phase. */
const SETTLE_MS = 2_000
const KEY = randomBytes(32).toString('base64')
const flags = readFlags(TITLE, {
  turns: [3, 'runs in which one member is killed'],
  many: [5, 'runs in which several members are killed'],
  lone: [3, 'runs in which only one of many members survives, of ten minutes each'],
  small: [5, 'members of the first cluster'],
  large: [20, 'members of the second cluster; 0: none'],
  largest: [60, 'members of the third cluster; 0: none'],
})

interface Row {
  readonly size: number
  readonly killed: number
  readonly turns: number
}

/** One process for each member. */
class Cluster {
  /** For each crash, how long it took until all knew of all. */
  readonly seconds: number[] = []
  /** The oldest comes first. */
  private readonly members: { readonly process: Process; readonly address: string }[] = []
  private readonly row: Row
  private readonly start: () => Promise<Process>
  private started = 0
  private prefix = ''

  constructor(row: Row, start: () => Promise<Process>) {
    this.row = row
    this.start = start
  }

  async fill(): Promise<void> {
    while (this.members.length < this.row.size) await this.add()
    await this.untilAllCount(this.row.size)
  }

  async crash(): Promise<void> {
    const victims = this.members.splice(0, this.row.killed)
    const known = this.untilAllCount(this.members.length)
    const killedAt = performance.now()
    for (const { process } of victims) process.kill()
    await known
    this.seconds.push((performance.now() - killedAt) / 1_000)
  }

  end(): void {
    for (const { process } of this.members) process.kill()
  }

  private async add(): Promise<void> {
    const process = await this.start()
    // Names decide who watches whom, so fixed ones would repeat one lucky or unlucky order.
    if (this.started % this.row.killed === 0) this.prefix = randomBytes(4).toString('hex')
    const name = `${this.prefix}-${this.started++}`
    const request = { members: 1, name, key: KEY, compression: true }
    const { addresses } = await process.call<{ addresses: string[] }>('start', request)
    // With one seed, gossip can miss a member, which then waits half a minute for a push/pull.
    for (const { address } of this.members)
      await process.call('pull', { index: 0, target: address })
    this.members.push({ process, address: addresses[0] })
  }

  private untilAllCount(count: number): Promise<unknown> {
    return Promise.all(this.members.map(({ process }) => process.call('untilCount', { count })))
  }
}

const report = new Report(TITLE, flags, {
  setup:
    "each member is a process on 127.0.0.1, and uses encryption and memberlist's default settings for a LAN",
  time: 'from `kill -9` until all remaining members have noticed that every killed member is gone',
  names:
    'random in every run. Members that are killed together share a prefix, like those of one host',
})
const thirdOf = (size: number): Row => ({ size, killed: Math.round(size / 3), turns: flags.many })
const allButOneOf = (size: number): Row => ({ size, killed: size - 1, turns: flags.lone })
const plan: Row[] = [
  { size: flags.small, killed: 1, turns: flags.turns },
  { size: flags.large, killed: 1, turns: flags.turns },
  thirdOf(flags.large),
  thirdOf(flags.largest),
  { size: 3, killed: 2, turns: flags.many },
  allButOneOf(Math.floor(flags.large / 2)),
  allButOneOf(flags.large),
]
const rows: string[][] = []
for (const row of plan.filter(({ size, turns }) => size > 1 && turns > 0)) {
  const title = `${row.killed} of ${row.size}`
  const clusters = [
    new Cluster(row, () => Process.go()),
    new Cluster(row, () => Process.node(flags)),
  ]
  try {
    for (let turn = 0; turn < row.turns; turn++) {
      progress(`${title}, turn ${turn + 1} of ${row.turns}`)
      await Promise.all(clusters.map((each) => each.fill()))
      await sleep(SETTLE_MS + 1_000 * Math.random())
      for (const each of turn % 2 === 0 ? clusters : [...clusters].reverse()) await each.crash()
    }
  } finally {
    for (const each of clusters) each.end()
  }
  const series = clusters.map(({ seconds }) => seconds)
  const [go, ours] = series.map(median)
  report.keep(`median, ${title}`, { ours, go })
  report.keep(title, { go: series[0], ours: series[1] })
  const cells = series.flatMap((each) => [median(each).toFixed(2), Math.max(...each).toFixed(2)])
  rows.push([title, `${row.turns}`, ...cells, (go / ours).toFixed(1)])
}
const columns = ['Go', 'hearsay'].flatMap((name) => [`${name}, median s`, 'Slowest'])
report.table(['Killed', 'Runs', ...columns, 'Go ÷ hearsay, medians'], rows)
report.finish()
