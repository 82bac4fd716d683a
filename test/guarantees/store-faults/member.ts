import type { KvRuntime } from '../../../packages/kv/src/driver/runtime.ts'
import type { KvStore } from '../../../packages/kv/src/index.ts'
import type { ReplicaDriver } from '../../../packages/kv/src/internal.ts'
import { Generator } from '../../../packages/virtual/src/generator.ts'
import type { Version } from './builds.ts'
import { damage } from './disk/damage.ts'
import { Disk, type Folder } from './disk/disk.ts'
import type { ClientWrite, DiskFate, Kind, Stop } from './plan.ts'
import type { VirtualProcess } from './scheduler.ts'
import type { World } from './world.ts'

export const NAMES = 'abcdefghijklmnopqrstuvwxyz'

export interface OpenStore {
  readonly driver: ReplicaDriver
  /** The public store. Maps have none, and so no conditional writes. */
  readonly native?: KvStore
  read(key: string): Uint8Array | undefined
  /** Resolves with the other members that are said to have stored it. */
  write(write: ClientWrite, value: Uint8Array | undefined): Promise<readonly string[]>
}

/** Something that happens at the nth message or disk operation from now. */
interface Trap {
  readonly event: 'message' | 'disk'
  left: number
  readonly spring: (where: string) => void
}

/** A machine, with its disk, its clock and the process that runs on it. */
export class Member {
  readonly world: World
  readonly name: string
  readonly kind: Kind
  readonly disk: Disk
  readonly memory: { readonly room: number; tombstones: number; bytes: number }
  /** Its gossip address, which a successor may take over. */
  host: string
  process: MemberProcess | undefined
  /** How its last process ended. */
  lastStop: Stop['how'] | undefined
  clockAheadMs = 0
  dataLosses = 0
  /** Whether its next start finds the data in format 1. */
  hasFormat1 = false
  private traps: Trap[] = []
  private readonly backups: Folder[] = []
  readonly random: Generator

  constructor(world: World, index: number) {
    const { plan } = world
    this.world = world
    this.name = NAMES[index]
    this.host = `10.0.0.${index + 1}`
    this.kind = plan.kinds[index]
    this.disk = new Disk(index, plan.isInSmallParts ? 5 : 10_000)
    this.random = new Generator(plan.seed, 'member', index)
    const used = (): number => this.process?.driver?.replica.state.bytes ?? 0
    this.memory = {
      tombstones: Infinity,
      bytes: Infinity,
      get room() {
        return this.bytes - used()
      },
    }
  }

  log(text: string): void {
    this.world.log(`${this.name} ${text}`)
  }

  backUp(): void {
    if (this.kind === 'agent') this.backups.push(this.disk.copyOfData())
  }

  setTrap(event: Trap['event'], left: number, spring: Trap['spring']): void {
    this.traps.push({ event, left, spring })
  }

  /** Called before each disk operation, and for each message that it sends or receives. */
  reached(event: Trap['event'], where: string): void {
    if (this.world.isDetailed && event === 'disk') this.log(`disk: ${where}`)
    if (this.traps.length === 0 || this.hasFormat1) return
    const due = this.traps.filter((trap) => trap.event === event && --trap.left === 0)
    this.traps = this.traps.filter((trap) => trap.left > 0)
    for (const { spring } of due) spring(where)
  }

  endFaults(): void {
    this.traps = []
    this.disk.failure = undefined
    this.clockAheadMs = 0
  }

  loseEntries(keys: readonly string[]): void {
    const state = this.process?.driver?.replica.state
    this.process?.after(0, () => {
      for (const key of keys) {
        const write = state?.entries.get(key)
        if (write?.hasValue === true) state?.drop(write)
      }
    })
  }

  changeDisk(fate: Exclude<DiskFate, 'own'>, members: readonly Member[]): void {
    const { backups, disk, random } = this
    this.hasFormat1 = false
    if (fate === 'empty') disk.replaceData(new Map())
    else if (fate === 'old') disk.replaceData(backups.length > 0 ? random.pick(backups) : new Map())
    else if (fate === 'foreign') disk.replaceData(random.pick(members).disk.copyOfData())
    else damage(disk, fate, random)
  }
}

/** One run of a member, from its start to its death. */
export class MemberProcess implements VirtualProcess {
  readonly id: number
  readonly member: Member
  readonly version: Version
  readonly runtime: KvRuntime
  /** When a part of a long message last moved to or from each member. */
  readonly movedAt = new Map<string, number>()
  /** The members from which a message has arrived while this process listed them. */
  readonly heardFrom = new Set<Member>()
  isAlive = true
  pausedUntil = -Infinity
  /** Undefined while it opens its storage. */
  store: OpenStore | undefined
  private readonly random: Generator

  constructor(id: number, member: Member, version: Version) {
    this.id = id
    this.member = member
    this.version = version
    const { plan, scheduler } = member.world
    this.random = new Generator(plan.seed, 'process', id)
    const startedAt = scheduler.now
    this.runtime = {
      random: () => this.random.share(),
      clock: {
        now: () => scheduler.now - startedAt,
        wallNow: () => this.wallNow(),
        after: (delayMs, task) => scheduler.after(delayMs, this, task),
        defer: (task) => void this.after(0, task),
      },
    }
  }

  get disk(): Disk {
    return this.member.disk
  }

  get driver(): ReplicaDriver | undefined {
    return this.store?.driver
  }

  get answersConditions(): boolean {
    return this.member.kind !== 'map'
  }

  readonly stalledMs = (name: string): number =>
    this.member.world.scheduler.now - (this.movedAt.get(name) ?? -Infinity)

  wallNow(): number {
    return this.member.world.trueTime + this.member.clockAheadMs
  }

  after(delayMs: number, task: () => void): void {
    this.member.world.scheduler.after(delayMs, this, task)
  }

  reach(name: string): void {
    this.member.reached('disk', name)
  }

  operate<Result>(name: string, operation: () => Result): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.after(this.random.chance(0.02) ? 15 : 0.5, () => {
        this.member.reached('disk', name)
        if (!this.isAlive && this.random.chance(0.5)) return
        try {
          const result = operation()
          if (this.isAlive) resolve(result)
        } catch (error) {
          if (this.isAlive) reject(error instanceof Error ? error : new Error(String(error)))
        }
      })
    })
  }
}

export function named(members: readonly Member[], name: string): Member {
  return members[NAMES.indexOf(name)]
}
