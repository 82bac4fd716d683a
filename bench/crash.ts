// How long it takes until every survivor knows that processes were killed, with Go and with hearsay.
//   npm run bench -- crash
//   npm run bench -- crash --turns 9
import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Process } from './support/process.mjs'
import { median, Report, readFlags } from './support/report.mjs'
import { inTurns } from './support/turns.ts'

const TITLE = 'Crashes'
/** For the news of the last join to be gossiped. A random second is added, to vary the phase. */
const SETTLE_MS = 2_000
const KEY = randomBytes(32).toString('base64')
const flags = readFlags(TITLE, {
  turns: [3, 'crashes in each cluster'],
  small: [5, 'members of the first cluster'],
  large: [20, 'members of the second cluster; 0: none'],
})

interface Row {
  readonly size: number
  readonly killed: number
  /** Otherwise their names are next to each other, so that they watch each other. */
  readonly atRandom?: boolean
}

/** One process for each member. */
class Cluster {
  /** In the order of their names. */
  private readonly members: { readonly process: Process; readonly address: string }[] = []
  private readonly size: number
  private readonly start: () => Promise<Process>
  private started = 0

  constructor(size: number, start: () => Promise<Process>) {
    this.size = size
    this.start = start
  }

  /** Fills the cluster up, kills members, and returns the seconds until all know of all. */
  async crash({ killed, atRandom }: Row): Promise<number> {
    while (this.members.length < this.size) await this.add()
    await this.untilAllCount(this.size)
    await sleep(SETTLE_MS + 1_000 * Math.random())
    const victims = Array.from({ length: killed }, () => {
      return this.members.splice(atRandom ? randomInt(this.members.length) : 0, 1)[0]
    })
    const known = this.untilAllCount(this.size - killed)
    const killedAt = performance.now()
    for (const { process } of victims) process.kill()
    await known
    return (performance.now() - killedAt) / 1_000
  }

  end(): void {
    for (const { process } of this.members) process.kill()
  }

  private async add(): Promise<void> {
    const process = await this.start()
    const name = `member-${String(this.started++).padStart(4, '0')}`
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
  turns: `each figure is the median of ${flags.turns} crashes. The benchmark kills Go members and hearsay members alternately`,
  neighbours: 'members whose names are next to each other in alphabetical order',
})
const plan: Row[] = [{ size: flags.small, killed: 1 }]
if (flags.large > 0) plan.push({ size: flags.large, killed: 1 })
const third = Math.round(flags.large / 3)
if (third > 1) {
  plan.push(
    { size: flags.large, killed: third },
    { size: flags.large, killed: third, atRandom: true },
  )
}
const rows: string[][] = []
for (const row of plan) {
  const { size, killed, atRandom } = row
  const which = killed === 1 ? '' : atRandom ? ', at random' : ', neighbours'
  const title = `${killed} of ${size}${which}`
  const clusters = [
    new Cluster(size, () => Process.go()),
    new Cluster(size, () => Process.node(flags)),
  ]
  try {
    const series = await inTurns(title, clusters, flags.turns, (each) => each.crash(row))
    const [go, ours] = series.map(median)
    if (row === plan[0]) report.keep('headline', { ours, go })
    report.keep(title, { go: series[0], ours: series[1] })
    rows.push([title, go.toFixed(2), ours.toFixed(2), (go / ours).toFixed(1)])
  } finally {
    for (const each of clusters) each.end()
  }
}
report.table(['Members killed', 'Go, s', 'hearsay, s', 'Go ÷ hearsay'], rows)
report.finish()
