import { Buffer } from 'node:buffer'
import {
  decodeMeta,
  decodeRecord,
  defaultKvSettings,
  type EncodedBatch,
  type Instant,
  Replica,
  type ReplicaEffects,
  type ReplicaTimer,
  type SendToken,
} from '@hearsay/kv/internal'
import { isGone } from '@hearsay/memberlist/engine'
import { Generator } from '@hearsay/virtual'
import type { Base } from './application.ts'

/** The simulated member on which a key/value store runs. */
export interface StoreBase extends Base {
  readonly name: string
  /** The number of this process, which distinguishes it from the member's earlier processes. */
  readonly processNumber: number
  readonly wallClockMs: number
  after(delayMs: number, run: () => void): void
  sendByLink(name: string, bytes: Uint8Array, ended: () => void): void
}

export interface Directory {
  readonly now: number
  readonly seed: number
}

/** The longest time that a simulated disk write takes. */
const SLOWEST_DISK_MS = 20

/** A simulated disk, which keeps a replica's records for the member's next process. */
export class Disk {
  private readonly entries = new Map<string, Uint8Array>()
  private readonly meta = new Map<string, Uint8Array>()

  write({ entries, meta }: EncodedBatch): void {
    for (const { key, record } of entries) {
      const name = Buffer.from(key).toString('hex')
      if (record === undefined) this.entries.delete(name)
      else this.entries.set(name, record)
    }
    for (const [name, record] of meta) {
      if (record === undefined) this.meta.delete(name)
      else this.meta.set(name, record)
    }
  }

  /** Creates a replica from the stored records. */
  open(at: Instant, effects: ReplicaEffects, random: (below: number) => number): Replica {
    const meta = decodeMeta((name) => this.meta.get(name))
    const replica = new Replica({ settings: defaultKvSettings, effects, random }, meta)
    const entries = [...this.entries.values()].map(decodeRecord)
    replica.restore(
      at,
      entries.filter((entry) => entry !== undefined),
    )
    return replica
  }
}

/**
 * The key/value replica of one process of a member. It drives the real `Replica` in virtual time.
 */
export class KeyValueReplica implements ReplicaEffects {
  readonly replica: Replica
  private readonly world: Directory
  private readonly member: StoreBase
  private readonly disk: Disk
  private readonly draws: Generator
  /**
   * The membership changes that the engine reported in the middle of a call. `act` applies them
   * after that call has returned.
   */
  private noted: (() => void)[] = []
  /** When the previous batch will be on disk. Batches are stored in order. */
  private storedAt = 0

  constructor(world: Directory, member: StoreBase, disk: Disk) {
    this.world = world
    this.member = member
    this.disk = disk
    // Each process gets its own random sequence, so that a new replica does not draw the id of an
    // earlier one. The id marks the origin of writes, and must never be reused.
    this.draws = new Generator(world.seed, `key-value ${member.processNumber}`, member.index)
    this.replica = disk.open(this.instant, this, (below) => this.draws.below(below))
  }

  get instant(): Instant {
    return { now: this.member.now, wallMs: this.member.wallClockMs }
  }

  start(): void {
    this.replica.start(this.instant, this.member.name)
    for (const { record, state, isSelf } of this.member.running.members()) {
      if (!isSelf && !isGone(state)) this.replica.memberUp(this.instant, record.name.text)
    }
  }

  received(from: string, bytes: Uint8Array): void {
    this.replica.message(this.instant, from, bytes)
  }

  memberChanged(name: string, isUp: boolean): void {
    this.noted.push(() => {
      if (isUp) this.replica.memberUp(this.instant, name)
      else this.replica.memberDown(this.instant, name)
    })
  }

  act(): void {
    while (this.noted.length > 0) {
      for (const run of this.noted.splice(0)) run()
    }
  }

  /** Writes a key, or deletes it if the value is undefined. */
  write(key: string, value: Uint8Array | undefined): void {
    this.replica.write(this.instant, key, value, { ttlMs: 0, acks: 0, isTraced: false })
  }

  // The following methods implement `ReplicaEffects`: they do the I/O that the replica asks for.

  send(name: string, bytes: Uint8Array, token?: SendToken): void {
    this.member.sendByLink(name, bytes, () => {
      if (token !== undefined) this.replica.sendFinished(this.instant, token)
    })
  }

  setTimer(timer: ReplicaTimer, delayMs: number): void {
    this.member.after(delayMs, () => this.replica.timerFired(this.instant, timer))
  }

  saveSoon(): void {
    const { member, world } = this
    member.after(0, () => {
      const batch = this.replica.batches.take()
      const encoded = this.replica.batches.encode(batch)
      this.storedAt = Math.max(this.storedAt, world.now + this.draws.below(SLOWEST_DISK_MS))
      member.after(this.storedAt - world.now, () => {
        this.disk.write(encoded)
        this.replica.saved(this.instant, batch)
      })
    })
  }

  emit(): void {
    // Events are ignored, since the checkers compare only the final contents of the replicas.
  }
}
