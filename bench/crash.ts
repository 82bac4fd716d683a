// How long it takes until every survivor knows that a process was killed, with Go and with hearsay.
//   npm run bench -- crash
//   npm run bench -- crash --turns 9
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Process } from './support/process.mjs'
import { median, Report, readFlags, whole } from './support/report.mjs'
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

/** One process for each member. */
class Cluster {
  private readonly members: { readonly process: Process; readonly address: string }[] = []
  private readonly size: number
  private readonly start: () => Promise<Process>
  private started = 0

  constructor(size: number, start: () => Promise<Process>) {
    this.size = size
    this.start = start
  }

  /** Fills the cluster up, kills its oldest member, and returns the seconds until all know. */
  async crash(): Promise<number> {
    while (this.members.length < this.size) await this.add()
    await this.untilAllCount(this.size)
    await sleep(SETTLE_MS + 1_000 * Math.random())
    const [victim] = this.members.splice(0, 1)
    const known = this.untilAllCount(this.size - 1)
    const killedAt = performance.now()
    victim.process.kill()
    await known
    return (performance.now() - killedAt) / 1_000
  }

  end(): void {
    for (const { process } of this.members) process.kill()
  }

  private async add(): Promise<void> {
    const process = await this.start()
    const request = { members: 1, name: `member-${this.started++}`, key: KEY, compression: true }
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
  time: 'from `kill -9` until all remaining members have noticed that the killed member is gone',
  turns: `each figure is the median of ${flags.turns} crashes. The benchmark kills a Go member and a hearsay member alternately`,
})
const rows: string[][] = []
for (const size of [flags.small, flags.large].filter((each) => each > 0)) {
  const clusters = [
    new Cluster(size, () => Process.go()),
    new Cluster(size, () => Process.node(flags)),
  ]
  try {
    const series = await inTurns(`${size} members`, clusters, flags.turns, (each) => each.crash())
    const [go, ours] = series.map(median)
    if (size === flags.small) report.keep('headline', { ours, go })
    report.keep(`${size} members`, { go: series[0], ours: series[1] })
    rows.push([`${size}`, go.toFixed(2), ours.toFixed(2), whole(go / ours)])
  } finally {
    for (const each of clusters) each.end()
  }
}
report.table(['Members', 'Go, s', 'hearsay, s', 'Go ÷ hearsay'], rows)
report.finish()
