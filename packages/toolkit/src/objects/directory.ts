import { detached } from '@hearsay/memberlist/internal'
import { Emitter } from '../common/emitter.ts'
import { text } from '../common/shapes.ts'
import type { ClusterNode } from '../node/node.ts'
import { FINISHING, OBJECT, OPENING } from './protocol.ts'

/** One instance of an object, as its process announces it in the member state. */
export class Entry {
  readonly member: string
  readonly handler: string
  readonly stage: 'opening' | 'open' | 'finishing'
  /** True once the instance has refused a call, or is no longer announced. */
  isOver = false
  private controller: AbortController | undefined

  constructor(member: string, handler: string) {
    this.member = member
    this.handler = handler
    if (handler === OPENING) this.stage = 'opening'
    else this.stage = handler.endsWith(FINISHING) ? 'finishing' : 'open'
  }

  get signal(): AbortSignal {
    this.controller ??= new AbortController()
    if (this.isOver) this.controller.abort()
    return this.controller.signal
  }

  end(): void {
    this.isOver = true
    if (this.controller !== undefined) detached(() => this.controller?.abort())
  }
}

/**
 * The memory that an entry uses here and in the router, not counting the member state that it comes
 * from.
 */
const ENTRY_BYTES = 512
const NONE: readonly Entry[] = []

/** Tracks in which process each object lives, based on the member state of all processes. */
export class Directory {
  /** Emits an object's key when its entries have changed. */
  readonly changes: Emitter<[key: string]>
  private readonly entries = new Map<string, readonly Entry[]>()
  private readonly loads = new Map<string, number>()

  constructor(node: ClusterNode) {
    node.memory.shares.members.track(() => this.entries.size * ENTRY_BYTES)
    this.changes = new Emitter((error) => node.failed('Finding an object', error))
    for (const { member, id, value } of node.state.list(OBJECT)) this.update(member, id, value)
    node.state.watch(OBJECT, text, (member, id, value) => this.update(member, id, value))
  }

  /**
   * Returns an object's instances, newest first. There can be several, because a crashed or frozen
   * process may still list the object.
   */
  entriesOf(key: string): readonly Entry[] {
    return this.entries.get(key) ?? NONE
  }

  /** Returns the number of objects of all types that a process has. */
  loadOf(member: string): number {
    return this.loads.get(member) ?? 0
  }

  private update(member: string, id: string, handler: unknown): void {
    const key = id.slice(OBJECT.length)
    const before = this.entriesOf(key)
    const entries = before.filter((entry) => entry.member !== member)
    if (typeof handler === 'string') entries.unshift(new Entry(member, handler))
    if (entries.length > 0) this.entries.set(key, entries)
    else this.entries.delete(key)
    const load = this.loadOf(member) + entries.length - before.length
    if (load > 0) this.loads.set(member, load)
    else this.loads.delete(member)
    for (const entry of before) if (entry.member === member) entry.end()
    this.changes.emit(key)
  }
}
