// What the crash watches cost: a cluster with them beside one without, each in a network namespace.
//   npm run bench -- watches
//   npm run bench -- watches --library FOLDER    also another build, such as the last release's
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Process } from './support/process.mjs'
import { progress, Report, readFlags } from './support/report.mjs'

const TITLE = 'Crash watches'
const SIZES = [5, 32, 100]
const KEY = randomBytes(32).toString('base64')
/** After this time, the watches from a cluster's start have been renewed once. */
const WARM_UP_MS = 200_000
/** Without watches, a crash among 100 members takes about half of this time to be noticed. */
const EVENT_MS = 25_000
const IN_NEW_NAMESPACE = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
const flags = readFlags(TITLE, {
  turns: [5, 'joins and crashes'],
  idle: [360, 'seconds without either; a watch is renewed or kept alive every 180'],
})

interface Variant {
  readonly title: string
  readonly library?: string
  readonly crashWatch: boolean
}

interface Cost {
  readonly cpuMs: number
  readonly kB: number
}

/** One process for each member. The first one owns the network namespace. */
class Cluster {
  readonly size: number
  readonly variant: Variant
  private readonly members: Process[] = []
  private further: Process | undefined
  private seed: string | undefined

  constructor(size: number, variant: Variant) {
    this.size = size
    this.variant = variant
  }

  get descriptors(): number {
    return sum(this.members.map(({ pid }) => readdirSync(`/proc/${pid}/fd`).length))
  }

  async fill(): Promise<void> {
    while (this.members.length < this.size) this.members.push(await this.start())
  }

  /** What the cluster has used so far. */
  async read(): Promise<Cost> {
    const devices = readFileSync(`/proc/${this.members[0].pid}/net/dev`, 'utf8')
    const bytes = Number.parseInt(devices.split('lo:')[1], 10)
    const cpuUs = sum(await Promise.all(this.members.map((each) => each.cpuUs())))
    return { cpuMs: cpuUs / 1_000, kB: bytes / 1_000 }
  }

  async join(): Promise<void> {
    this.further = await this.start()
  }

  crash(): void {
    this.further?.kill()
  }

  /** The figures mean nothing if a member has not noticed an event, or has lost another member. */
  async expectMembers(count: number): Promise<void> {
    for (const member of this.members) {
      const { most } = await member.call<{ most: number }>('counts')
      if (most !== count) throw new Error(`${this.variant.title}: ${most} members, not ${count}.`)
    }
  }

  end(): void {
    this.crash()
    for (const member of this.members) member.kill()
  }

  private async start(): Promise<Process> {
    const { library, crashWatch } = this.variant
    const owner = this.members.at(0)
    const prefix = owner ? ['nsenter', '--net', `--target=${owner.pid}`] : IN_NEW_NAMESPACE
    const member = await Process.node({ library, prefix })
    const name = randomBytes(4).toString('hex')
    const request = { members: 1, name, key: KEY, compression: true, crashWatch }
    const { addresses } = await member.call<{ addresses: string[] }>('start', request)
    if (this.seed === undefined) this.seed = addresses[0]
    else await member.call('pull', { index: 0, target: this.seed })
    return member
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, each) => total + each, 0)
}

/** What each cluster uses per second, from the beginning of the event until `durationMs` later. */
async function measure(durationMs: number, event?: (each: Cluster) => unknown): Promise<Cost[]> {
  const before = await Promise.all(clusters.map((each) => each.read()))
  await Promise.all([sleep(durationMs), ...clusters.map((each) => event?.(each))])
  const after = await Promise.all(clusters.map((each) => each.read()))
  return after.map(({ cpuMs, kB }, index) => ({
    cpuMs: (1_000 * (cpuMs - before[index].cpuMs)) / durationMs,
    kB: (1_000 * (kB - before[index].kB)) / durationMs,
  }))
}

const { library } = flags
const variants: Variant[] = [
  { title: 'On', crashWatch: true },
  { title: 'Off', crashWatch: false },
  ...(library === undefined ? [] : [{ title: 'On, other build', crashWatch: true, library }]),
]
const report = new Report(TITLE, flags, {
  setup:
    "each member is a process, and uses encryption and memberlist's default settings for a LAN. All clusters run at the same time",
  idle: `per member, over ${flags.idle} s. Traffic is the bytes sent on loopback, with the headers of IP, TCP and UDP`,
  'join and crash': `a further member joins, and is later killed. The figures are the whole cluster's use in the ${EVENT_MS / 1_000} s after that, less its idle use, as means of ${flags.turns} turns. They leave out the further member's CPU time`,
})
const clusters = SIZES.flatMap((size) => variants.map((variant) => new Cluster(size, variant)))
try {
  await Promise.all(clusters.map((each) => each.fill()))
  progress('warming up')
  await sleep(WARM_UP_MS)
  progress('idle')
  const idle = await measure(1_000 * flags.idle)
  const joins: Cost[][] = []
  const crashes: Cost[][] = []
  for (let turn = 0; turn < flags.turns; turn++) {
    progress(`turn ${turn + 1} of ${flags.turns}`)
    joins.push(await measure(EVENT_MS, (each) => each.join()))
    await Promise.all(clusters.map((each) => each.expectMembers(each.size + 1)))
    crashes.push(await measure(EVENT_MS, (each) => each.crash()))
    await Promise.all(clusters.map((each) => each.expectMembers(each.size)))
  }
  const rows = clusters.map(({ size, variant, descriptors }, index) => {
    const { cpuMs, kB } = idle[index]
    const excess = (turns: readonly Cost[][], unit: keyof Cost): string => {
      const mean = sum(turns.map((each) => each[index][unit])) / turns.length
      return (((mean - idle[index][unit]) * EVENT_MS) / 1_000).toFixed(0)
    }
    return [
      `${size}`,
      variant.title,
      ...[cpuMs * 1_000, kB * 1_000, descriptors].map((each) => (each / size).toFixed(0)),
      ...[joins, crashes].flatMap((turns) => [excess(turns, 'cpuMs'), excess(turns, 'kB')]),
    ]
  })
  const idleColumns = ['Idle CPU, µs/s', 'Idle traffic, bytes/s', 'Descriptors']
  const eventColumns = ['Join', 'Crash'].flatMap((name) => [`${name}, CPU ms`, `${name}, kB`])
  report.table(['Members', 'Watches', ...idleColumns, ...eventColumns], rows)
  report.finish()
} finally {
  for (const each of clusters) each.end()
}
