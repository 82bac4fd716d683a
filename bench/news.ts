// How long it takes until all members know of a join, a change and a leave, with Go and with hearsay.
//   npm run bench -- news
//   npm run bench -- news --turns 30
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Process } from './support/process.mjs'
import { median, progress, Report, ratio, readFlags, whole } from './support/report.mjs'

const TITLE = 'Joins, changes and leaves'
/** For the gossip of the previous step to end. Up to 200 ms are added, to vary the phase. */
const SETTLE_MS = 1_000
const KEY = randomBytes(32).toString('base64')
const KINDS = { join: 'Join', update: 'Change of metadata', leave: 'Leave' } as const
const flags = readFlags(TITLE, {
  turns: [9, 'newcomers for each cluster'],
  small: [5, 'members of the first cluster'],
  large: [20, 'members of the second cluster; 0: none'],
  largest: [60, 'members of the third cluster; 0: none'],
})

type Kind = keyof typeof KINDS
const kinds = Object.keys(KINDS) as Kind[]

interface Member {
  readonly process: Process
  readonly name: string
  readonly address: string
}

/** One process for each member. */
class Cluster {
  /** For each newcomer, how long it took until all the others knew. */
  readonly timesMs: Record<Kind, number[]> = { join: [], update: [], leave: [] }
  private readonly members: Member[] = []
  private readonly startProcess: () => Promise<Process>
  private started = 0

  constructor(startProcess: () => Promise<Process>) {
    this.startProcess = startProcess
  }

  async fill(count: number): Promise<void> {
    while (this.members.length < count) {
      const member = await this.start()
      // With one seed, Go's gossip can miss a member, which then waits for a push/pull.
      const others = [...this.members]
      this.members.push(member)
      for (const { address } of others) {
        await member.process.call('pull', { index: 0, target: address })
      }
    }
    await Promise.all(this.members.map(({ process }) => process.call('untilCount', { count })))
  }

  /** A new process joins through one member, changes its metadata, and leaves. */
  async visit(): Promise<void> {
    const { process, name } = await this.start()
    const target = this.members[this.started % this.members.length].address
    try {
      for (const kind of kinds) {
        await sleep(SETTLE_MS + 200 * Math.random())
        const { atMs } = await process.call<{ atMs: number }>('tell', { kind, target })
        // The members are asked only afterwards, so that the questions do not compete for the CPU.
        await sleep(SETTLE_MS / 2)
        const seen = await Promise.all(
          this.members.map((each) =>
            each.process.call<{ atMs: number }>('seen', { kind, node: name }),
          ),
        )
        this.timesMs[kind].push(Math.max(...seen.map((each) => each.atMs)) - atMs)
      }
    } finally {
      process.kill()
    }
  }

  end(): void {
    for (const { process } of this.members) process.kill()
  }

  private async start(): Promise<Member> {
    const process = await this.startProcess()
    const name = `member-${this.started++}`
    const request = { members: 1, name, key: KEY, compression: true, witness: true }
    const { addresses } = await process.call<{ addresses: string[] }>('start', request)
    return { process, name, address: addresses[0] }
  }
}

const report = new Report(TITLE, flags, {
  setup:
    "each member is a process on 127.0.0.1, and uses encryption and memberlist's default settings for a LAN",
  runs: `in each cluster, ${flags.turns} new processes in turn join through one member, change their metadata, and leave`,
  time: 'from the call until the last of the other members has had its event',
})
const rows: string[][] = []
for (const size of [flags.small, flags.large, flags.largest].filter((each) => each > 1)) {
  const clusters = [new Cluster(() => Process.go()), new Cluster(() => Process.node(flags))]
  try {
    await Promise.all(clusters.map((each) => each.fill(size - 1)))
    for (let turn = 0; turn < flags.turns; turn++) {
      progress(`${size} members, turn ${turn + 1} of ${flags.turns}`)
      for (const each of clusters) await each.visit()
    }
  } finally {
    for (const each of clusters) each.end()
  }
  for (const kind of kinds) {
    const series = clusters.map(({ timesMs }) => timesMs[kind])
    const [go, ours] = series.map(median)
    report.keep(`median, ${kind} among ${size}`, { ours, go })
    report.keep(`${kind} among ${size}`, { go: series[0], ours: series[1] })
    const cells = series.flatMap((each) => [whole(median(each)), whole(Math.max(...each))])
    rows.push([KINDS[kind], `${size}`, ...cells, ratio(go / ours)])
  }
}
const columns = ['Go', 'hearsay'].flatMap((name) => [`${name}, median ms`, 'Slowest'])
report.table(['News', 'Members', ...columns, 'Go ÷ hearsay, medians'], rows)
report.finish()
