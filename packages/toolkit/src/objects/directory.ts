import { detached } from '@hearsay/memberlist/internal'
import { Emitter } from '../common/emitter.ts'
import { text } from '../common/shapes.ts'
import { sharedController } from '../common/shared-signal.ts'
import type { ClusterNode } from '../node/node.ts'
import { FINISHING, OBJECT, OPENING } from './protocol.ts'

/** One instance of an object, as its process lists it. */
export class Entry {
  readonly member: string
  readonly handler: string
  readonly stage: 'opening' | 'open' | 'finishing'
  /** The instance has refused a call, or is no longer listed. */
  isOver = false
  private controller: AbortController | undefined

  constructor(member: string, handler: string) {
    this.member = member
    this.handler = handler
    if (handler === OPENING) this.stage = 'opening'
    else this.stage = handler.endsWith(FINISHING) ? 'finishing' : 'open'
  }

  get signal(): AbortSignal {
    this.controller ??= sharedController()
    if (this.isOver) this.controller.abort()
    return this.controller.signal
  }

  end(): void {
    this.isOver = true
    if (this.controller !== undefined) detached(() => this.controller?.abort())
  }
}

/** What an entry takes here and as a route, beside the member state that it comes from. */
const ENTRY_BYTES = 512
const NONE: readonly Entry[] = []

/** Where the objects of all processes live, according to their member state. */
export class Directory {
  /** Emits the key of an object whose entries have changed. */
  readonly changes: Emitter<[key: string]>
  private readonly entries = new Map<string, readonly Entry[]>()
  private readonly loads = new Map<string, number>()

  constructor(node: ClusterNode) {
    node.memory.shares.members.track(() => this.entries.size * ENTRY_BYTES)
    this.changes = new Emitter((error) => node.failed('Finding an object', error))
    for (const { member, id, value } of node.state.list(OBJECT)) this.update(member, id, value)
    node.state.watch(OBJECT, text, (member, id, value) => this.update(member, id, value))
  }

  /** The latest comes first. A process that has crashed or is frozen may still list the object. */
  entriesOf(key: string): readonly Entry[] {
    return this.entries.get(key) ?? NONE
  }

  /** The number of objects, of any name, at a process. */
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
