// What happens in a seed. A plan is plain data, and any of its steps can be left out.
//
// The keys are days old when the faults begin. In some seeds the last release has stored them, or
// they are in format 1. Clients write values of up to 8 kB, delete and set expiry times throughout,
// and time skips up to 40 days at once. Most seeds lower the limits, so that a copy takes many
// messages and ten processes fill a history.
import { Generator } from '../../../packages/virtual/src/generator.ts'
import type { Version } from './builds.ts'
import { DAMAGES, type Damage } from './disk/damage.ts'

export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS

/** How many origins a history holds in small parts. */
export const FEW_ORIGINS = 10

/** The sizes of values on slow lines. The last is too large to be pushed. */
const SLOW_SIZES = [8, 8, 8_000, 40_000, 90_000, 140_000]

/** Each seed has only some of these, so that one kind of fault does not hide another. */
export const FAULTS = [
  // A member stops, is killed or loses power, also at a chosen message or disk operation. It can
  // die again while it opens its files. The other members may not notice the restart.
  'restart',
  // A member is down or cut off while tombstones expire.
  'absence',
  // The source of a newcomer's first copy restarts between two messages.
  'mid-copy',
  // A member returns without its data.
  'empty-disk',
  // A member returns with a backup, or with another member's data.
  'old-disk',
  // A member returns with a damaged table, log, manifest or `confirmed` file, and often dies during
  // the repair.
  'damage',
  // A member's disk is full or fails to sync, from any operation on.
  'failing-disk',
  // One member's clock is up to a year ahead or behind.
  'clock',
  // Links are cut, or messages are lost.
  'network',
  // A member runs out of memory, and forgets tombstones early.
  'eviction',
  // Many processes start and write.
  'deploys',
  // At the end, a member loses keys and keeps its history.
  'lost-entries',
] as const

export type Fault = (typeof FAULTS)[number]

export type DiskFate = 'own' | 'empty' | 'old' | 'foreign' | Damage

export interface Start {
  readonly disk: DiskFate
  readonly version: Version
  /** Whether the others learn that this is a new process. */
  readonly isNoticed: boolean
  /** The process dies at this disk operation, the next one at the next number, and so on. */
  readonly diesAt: readonly number[]
}

export interface Stop {
  readonly how: 'kill' | 'power loss' | 'close'
  /** It stops at once, or at the nth message other than a status, or at the nth disk operation. */
  readonly at?: { readonly event: 'message' | 'disk'; readonly count: number }
  /** Without this, the member stays away until a step starts it. */
  readonly back?: Start & { readonly afterMs: number }
}

export interface ClientWrite {
  readonly key: string
  /** Undefined for a delete. */
  readonly bytes?: number
  readonly ttlMs?: number
  readonly acks?: number
}

/** A client reads a key at one member, and writes it with that version as its condition. */
export interface ClientAttempt {
  readonly readAt: number
  readonly key: string
  readonly how: 'put' | 'delete' | 'plain put'
  readonly acks: number | undefined
}

export type Step =
  | ({ readonly do: 'attempt'; readonly member: number } & ClientAttempt)
  | { readonly do: 'pause'; readonly member: number; readonly ms: number }
  | { readonly do: 'wait' | 'skip'; readonly ms: number }
  | { readonly do: 'calm' | 'heal' | 'back up' }
  | { readonly do: 'write'; readonly member: number; readonly writes: readonly ClientWrite[] }
  | ({ readonly do: 'start'; readonly member: number } & Start)
  | ({ readonly do: 'stop'; readonly member: number } & Stop)
  | { readonly do: 'cut'; readonly member: number; readonly from: readonly number[] }
  | { readonly do: 'lose'; readonly share: number; readonly ms: number }
  | { readonly do: 'clock'; readonly member: number; readonly aheadMs: number }
  | {
      readonly do: 'fail'
      readonly member: number
      readonly how: 'full' | 'sync'
      readonly after: number
      readonly ms: number
    }
  | {
      readonly do: 'limit'
      readonly member: number
      readonly tombstones: number
      readonly bytes: number
    }

/** `agent` is the public store on a disk, `memory` the same without one, and `map` the embedded one. */
export type Kind = 'agent' | 'memory' | 'map'

export interface Plan {
  readonly seed: number
  readonly kinds: readonly Kind[]
  /** In a mixed cluster, each start draws its version, and all end on today's. */
  readonly versions: Version | 'mixed'
  /** Who stored the first data. */
  readonly storedBy: Version | 'format 1'
  readonly faults: readonly Fault[]
  readonly keys: number
  readonly delayMs: number
  /** The rate of each member's uplink, divided by its peers. Without it, sizes cost no time. */
  readonly kbitPerPeer?: number
  /** Lowers the store's limits, so that a few keys take as many messages and batches as millions. */
  readonly isInSmallParts: boolean
  /** Whether values from 100 bytes count as large. A first copy then never ends in one comparison. */
  readonly hasLargeValues: boolean
  /** Whether this is a plan of `conditional/plan.ts`. */
  readonly isConditional?: boolean
  /** Whether `conditional/deploys.ts` plays the seed, instead of the steps. */
  readonly isDeploying?: boolean
  readonly firstWrites: readonly Step[]
  readonly steps: readonly Step[]
}

export interface PlanOptions {
  readonly versions?: Plan['versions'] | undefined
  readonly faults?: readonly Fault[] | undefined
  /** Draws slow lines, and values that take seconds to cross them. */
  readonly hasSlowLines?: boolean | undefined
}

export function drawPlan(seed: number, options: PlanOptions = {}): Plan {
  const random = new Generator(seed, 'plan')
  const sorts = random.pick<Kind[]>([['agent'], ['agent'], ['map'], ['agent', 'memory', 'map']])
  const kinds = Array.from({ length: random.pick([2, 2, 3, 3, 4]) }, () => random.pick(sorts))
  const drawnVersions = random.chance(0.2) ? 'mixed' : 'today'
  const versions = options.versions ?? drawnVersions
  const drawnFaults = random.sample(FAULTS, random.pick([1, 2, 3, 4, 6, FAULTS.length]))
  const faults = options.faults ?? drawnFaults
  const drawnAuthor = random.pick(['today', 'today', 'today', 'release', 'format 1'] as const)
  const storedBy = versions !== 'today' && drawnAuthor === 'today' ? 'release' : drawnAuthor
  const isSlow = options.hasSlowLines === true
  const keys = isSlow ? 20 : random.pick([3, 8, 20])
  // Long values are held and stored in another way. Their own generator leaves a seed's steps alone.
  const sizes = [8, 8, new Generator(seed, 'sizes').pick([100, 100, 600, 8_000])]
  const draw = new StepDrawer(random, kinds.length, keys, isSlow ? SLOW_SIZES : sizes, versions)
  const delayMs = random.pick([1, 10, 150])
  const isInSmallParts = random.chance(0.6) && !isSlow
  const isOld = isInSmallParts && versions === 'today' && faults.includes('deploys')
  return {
    seed,
    kinds,
    versions,
    storedBy,
    faults,
    keys,
    delayMs,
    ...(isSlow && { kbitPerPeer: new Generator(seed, 'lines').pick([64, 64, 192]) }),
    isInSmallParts,
    firstWrites: draw.firstWrites(),
    steps: [
      ...draw.upgrade(storedBy),
      ...draw.deploys(isOld ? FEW_ORIGINS : 0),
      ...draw.episodes(faults),
    ],
    hasLargeValues: random.chance(0.4) && !isSlow,
  }
}

class StepDrawer {
  private readonly random: Generator
  private readonly members: number[]
  private readonly keys: number
  private readonly sizes: readonly number[]
  private readonly versions: Plan['versions']
  /** The manual promises nothing if most clocks are wrong, so only this member's ever is. */
  private readonly wrongClock: number

  constructor(
    random: Generator,
    size: number,
    keys: number,
    sizes: readonly number[],
    versions: Plan['versions'],
  ) {
    this.random = random
    this.members = Array.from({ length: size }, (_, index) => index)
    this.keys = keys
    this.sizes = sizes
    this.versions = versions
    this.wrongClock = random.below(size)
  }

  firstWrites(): Step[] {
    const { keys, random } = this
    const all = Array.from({ length: keys }, (_, index) => ({
      key: `k${index}`,
      bytes: random.pick(this.sizes),
      ...(random.chance(0.3) && { ttlMs: random.pick([30, 300]) * DAY_MS }),
    }))
    return [{ do: 'write', member: this.member(), writes: all }, this.wait(), this.write()]
  }

  /** The data is days old when the faults begin. Older data is opened by new processes. */
  upgrade(storedBy: Plan['storedBy']): Step[] {
    const restarts = this.members.flatMap((member): Step[] => [
      { do: 'stop', member, how: 'close' },
      { do: 'wait', ms: 100 },
      { do: 'start', member, ...this.start('own', storedBy === 'format 1' ? 0.7 : 0.1) },
      { do: 'wait', ms: 1_500 },
    ])
    const age: Step = { do: 'skip', ms: this.random.whole(2, 5) * DAY_MS }
    return [{ do: 'back up' }, age, ...(storedBy === 'today' ? [] : restarts)]
  }

  episodes(faults: readonly Fault[]): Step[] {
    const { random } = this
    const steps: Step[] = []
    for (let count = random.whole(2, 7); count > 0; count--) {
      const episode = [...this.fault(random.pick(faults)), ...this.life()]
      // An episode that begins before the last one has ended overlaps with it.
      steps.splice(
        steps.length - (random.chance(0.3) ? random.below(Math.min(steps.length, 6)) : 0),
        0,
        ...episode,
      )
    }
    return steps
  }

  private fault(fault: Fault): Step[] {
    const { random } = this
    const member = this.member()
    const others = this.members.filter((other) => other !== member)
    switch (fault) {
      case 'restart':
        return [this.restart(member, 'own'), this.write(), this.wait()]
      case 'empty-disk':
        return [this.restart(member, 'empty'), this.wait()]
      case 'old-disk':
        return [this.restart(member, random.pick(['old', 'old', 'foreign'])), this.wait()]
      case 'damage':
        return [this.restart(member, random.pick(DAMAGES), 0.7), this.wait()]
      case 'absence': {
        const isCut = random.chance(0.5)
        return [
          isCut ? { do: 'cut', member, from: others } : { do: 'stop', member, how: 'kill' },
          this.write(),
          this.write(),
          { do: 'calm' },
          this.skip(),
          ...this.life(),
          isCut ? { do: 'heal' } : { do: 'start', member, ...this.start('own') },
        ]
      }
      case 'mid-copy': {
        const at = { event: 'message', count: random.whole(1, 8) } as const
        const back = {
          ...this.start(random.pick(['empty', 'empty', 'own', 'old'])),
          afterMs: random.pick([0, 300]),
        }
        const [source, ...rest] = random.sample(others, others.length)
        // While the source is cut off from the rest, it cannot refill before it answers again.
        const cut: Step[] = random.chance(0.5) ? [{ do: 'cut', member: source, from: rest }] : []
        return [
          ...cut,
          { do: 'stop', member, how: 'kill' },
          { do: 'stop', member: source, how: 'kill', at, back },
          { do: 'start', member, ...this.start('empty') },
          { do: 'wait', ms: 4_000 },
          { do: 'heal' },
        ]
      }
      case 'failing-disk':
        return [
          {
            do: 'fail',
            member,
            how: random.pick(['full', 'sync']),
            after: random.pick([0, random.below(60)]),
            ms: random.pick([1, 500, 4_000]),
          },
          this.write(member),
          this.write(),
          this.wait(),
        ]
      case 'clock':
        return this.clock()
      case 'network':
        return random.chance(0.3)
          ? [{ do: 'lose', share: random.pick([0.1, 0.5]), ms: 8_000 }, this.write()]
          : [
              { do: 'cut', member, from: random.sample(others, random.whole(1, 3)) },
              this.write(),
              ...this.life(),
              { do: 'heal' },
            ]
      case 'eviction':
        return [
          {
            do: 'limit',
            member,
            tombstones: random.pick([0, 2]),
            bytes: random.pick([1e9, 0, 100 * this.keys, 150 * this.keys]),
          },
          // What it misses here, it must get by comparing.
          { do: 'cut', member, from: random.pick([[], others]) },
          this.write(),
          this.wait(),
          { do: 'heal' },
          { do: 'skip', ms: random.pick([60_000, 3 * HOUR_MS]) },
          this.write(),
        ]
      case 'deploys':
        return this.deploys(random.whole(1, 3))
      case 'lost-entries':
        // Only a member that has missed no write is safe from it, so it comes after the other faults.
        return []
    }
  }

  deploys(count: number): Step[] {
    return Array.from({ length: count }, () => this.member()).flatMap((member): Step[] => [
      { do: 'stop', member, how: 'kill' },
      { do: 'start', member, ...this.start('own', 0) },
      { do: 'wait', ms: 600 },
      this.write(member),
      { do: 'wait', ms: 600 },
    ])
  }

  private clock(): Step[] {
    const { random, wrongClock: member } = this
    const sizeMs = random.pick([20_000, 3 * HOUR_MS, 2 * DAY_MS, 40 * DAY_MS, 365 * DAY_MS])
    return [
      { do: 'clock', member, aheadMs: random.chance(0.7) ? sizeMs : -sizeMs },
      ...(random.chance(0.6) ? [this.restart(member, random.pick(['own', 'empty']))] : []),
      ...this.life(),
      { do: 'wait', ms: 4_000 },
      // A replica distrusts its clock for a minute after a jump.
      ...(random.chance(0.4) ? [{ do: 'skip', ms: 70_000 } as const, this.wait()] : []),
      { do: 'clock', member, aheadMs: 0 },
    ]
  }

  private life(): Step[] {
    const { random } = this
    const choices: (() => Step)[] = [
      () => this.write(),
      () => this.write(),
      () => this.wait(),
      () => this.wait(),
      () => this.skip(),
      () => ({ do: random.pick(['calm', 'back up']) }),
    ]
    return Array.from({ length: random.below(5) }, () => random.pick(choices)())
  }

  private restart(member: number, disk: DiskFate, deathChance?: number): Step {
    const { random } = this
    const at = { event: random.pick(['message', 'disk'] as const), count: random.whole(1, 6) }
    return {
      do: 'stop',
      member,
      how: random.pick(['kill', 'kill', 'power loss', 'close']),
      ...(random.chance(0.3) && { at }),
      back: { ...this.start(disk, deathChance), afterMs: random.pick([0, 300, 3_000]) },
    }
  }

  private start(disk: DiskFate, deathChance = 0.15): Start {
    const { random, versions } = this
    const drawn = random.pick(['today', 'release'] as const)
    const diesAt: number[] = []
    const operations = disk === 'own' ? 30 : 80
    while (diesAt.length < 3 && random.chance(deathChance)) diesAt.push(random.whole(1, operations))
    return {
      disk,
      version: versions === 'mixed' ? drawn : versions,
      isNoticed: random.chance(0.5),
      diesAt,
    }
  }

  private write(member = this.member()): Step {
    const { keys, random } = this
    const deleteChance = random.pick([0.1, 0.4, 0.9])
    const writes = Array.from({ length: random.pick([1, 2, 6]) }, (): ClientWrite => {
      const common = { key: `k${random.below(keys)}`, ...(random.chance(0.2) && { acks: 1 }) }
      if (random.chance(deleteChance)) return common
      const ttlMs = random.pick([2_000, HOUR_MS, 3 * DAY_MS, 100 * DAY_MS])
      return { ...common, bytes: random.pick(this.sizes), ...(random.chance(0.35) && { ttlMs }) }
    })
    return { do: 'write', member, writes }
  }

  private wait(): Step {
    return { do: 'wait', ms: this.random.pick([2, 50, 600, 2_500]) }
  }

  private skip(): Step {
    return {
      do: 'skip',
      ms: this.random.pick([2 * HOUR_MS, DAY_MS, 2 * DAY_MS, 2 * DAY_MS, 40 * DAY_MS]),
    }
  }

  private member(): number {
    return this.random.pick(this.members)
  }
}
