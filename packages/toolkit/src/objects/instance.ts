import { inspect } from 'node:util'
import { detached } from '@hearsay/memberlist/internal'
import { RESERVED } from '../common/checks.ts'
import { labelOf } from '../common/ids.ts'
import { sharedController } from '../common/shared-signal.ts'
import type { Holding } from '../leases/holding.ts'
import type { Lease } from '../leases/lease-store.ts'
import { watchedSignal } from '../leases/signal.ts'
import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer } from '../runtime/runtime.ts'
import { CallQueue } from './call-queue.ts'
import { ObjectLeases } from './object-leases.ts'
import { OBJECT, OPENING, type OpenResult } from './protocol.ts'
import { ObjectCounts } from './stats.ts'

export interface Definition {
  readonly name: string
  readonly idleMs: number
  readonly isConcurrent: boolean
  open(id: string, lease: Lease): unknown
  close(object: object, lease: Lease): unknown
}

export interface InstanceEvents {
  /** The instance is no longer listed, and this process may open the object again. */
  removed(): void
  lost(reason: string): void
}

/** However short `idleMs` is, the call for which an object was opened has this long to arrive. */
const FIRST_CALL_MS = 1_000
const SHORTEST_CHECK_MS = 10
const LONGEST_CHECK_MS = 3_600_000

/** The life of one object in this process: lease, `open`, calls, `close`, release. */
export class Instance {
  /** It rejects with what `open` threw. */
  readonly opened: Promise<OpenResult>
  /** Set while the instance takes calls. */
  handler: string | undefined
  object: object | undefined
  private readonly node: ClusterNode
  private readonly definition: Definition
  private readonly id: string
  private readonly key: string
  private readonly events: InstanceEvents
  private holding: Holding | undefined
  private calls: CallQueue | undefined
  /** Aborts when no more calls are taken. Most objects are never located, and need none. */
  private controller: AbortController | undefined
  private isClosing = false
  private isRemoved = false
  private pins = 0
  private idleAt = 0
  private cancelTimer: CancelTimer | undefined
  private drained: (() => void) | undefined

  constructor(
    node: ClusterNode,
    definition: Definition,
    { id, key }: { readonly id: string; readonly key: string },
    events: InstanceEvents,
  ) {
    this.node = node
    this.definition = definition
    this.id = id
    this.key = key
    this.events = events
    this.opened = this.open()
  }

  /** Aborts before `close` is called, and when the lease is lost. */
  get signal(): AbortSignal {
    if (this.controller === undefined) {
      this.controller = sharedController()
      watchedSignal(this.controller, () => this.hasLease())
    }
    return this.controller.signal
  }

  /** Keeps the object from idling until the returned function is called, which must happen once. */
  pin(): () => void {
    this.pins++
    return () => {
      this.pins--
      this.used()
    }
  }

  /** Lets running calls finish, and then closes the object and releases its lease. */
  close(): void {
    if (this.isClosing) return
    this.isClosing = true
    this.handler = undefined
    this.cancelTimer?.()
    this.calls?.close()
    detached(() => this.controller?.abort())
    this.used()
  }

  /** Gives the lease up although work is still running. */
  abandon(): void {
    const { holding } = this
    this.remove()
    if (holding === undefined) return
    detached(() => holding.abort())
    void this.node.use(ObjectLeases).release(holding)
  }

  private async open(): Promise<OpenResult> {
    const { node, definition } = this
    const holding = await node.use(ObjectLeases).acquire(this.key)
    if (typeof holding !== 'object') {
      this.remove()
      return holding === undefined ? { outcome: 'taken' } : { outcome: 'unable', problem: holding }
    }
    this.holding = holding
    if (this.isClosing) return await this.release(holding)
    const lease = holding.toLease(`${definition.name}/${this.id}`)
    lease.signal.addEventListener('abort', () => {
      if (!this.isRemoved) this.events.lost(holding.lost?.message ?? '')
      this.remove()
    })
    node.state.set(OBJECT + this.key, OPENING)
    try {
      const object = await detached(() => definition.open(this.id, lease))
      if (typeof object !== 'object' || object === null) {
        throw new TypeError(`\`open\` must return an object, not: ${inspect(object).slice(0, 50)}`)
      }
      node.use(ObjectCounts).opened++
      void this.serve(object, holding, lease)
      return { outcome: 'open' }
    } catch (error) {
      const isLost = !this.hasLease()
      const result = await this.release(holding)
      // Aborted work throws, but that is no fault of `open`, and the next attempt may succeed.
      if (isLost) return result
      throw error
    }
  }

  private async serve(object: object, holding: Holding, lease: Lease): Promise<void> {
    const { node, definition } = this
    if (this.hasLease() && !this.isClosing) await this.takeCalls(object, holding)
    try {
      if (this.hasLease()) await detached(() => definition.close(object, lease))
    } catch (error) {
      const { name } = definition
      node.failed(`Closing ${labelOf(name, this.id)}`, error, { kind: 'object', name })
    }
    await this.release(holding)
  }

  /** Resolves when the instance takes no more calls, and the last one has ended. */
  private async takeCalls(object: object, holding: Holding): Promise<void> {
    const { node } = this
    const { name, isConcurrent, idleMs } = this.definition
    const hasLease = (): boolean => this.hasLease()
    const used = (): void => this.used()
    this.calls = new CallQueue(node, { name, object, isConcurrent, hasLease, used })
    this.object = object
    this.handler = RESERVED + holding.held.holder
    const stop = node.requests.respond(this.handler, this.calls.respond)
    node.state.set(OBJECT + this.key, this.handler)
    this.idleAt = node.clock.now() + Math.max(idleMs, FIRST_CALL_MS)
    this.checkIdle()
    await new Promise<void>((resolve) => (this.drained = resolve))
    stop()
  }

  private async release(holding: Holding): Promise<OpenResult> {
    await this.node.use(ObjectLeases).release(holding)
    this.remove()
    return { outcome: 'taken' }
  }

  private hasLease(): boolean {
    return this.holding?.lost === undefined && !this.isRemoved
  }

  private used(): void {
    this.idleAt = this.node.clock.now() + this.definition.idleMs
    if (this.isClosing && this.calls?.running === 0) this.drained?.()
  }

  private checkIdle(): void {
    const { clock } = this.node
    const { idleMs } = this.definition
    const isBusy = this.pins > 0 || this.calls?.running !== 0
    const leftMs = isBusy ? idleMs : this.idleAt - clock.now()
    const delayMs = Math.max(SHORTEST_CHECK_MS, Math.min(leftMs, idleMs, LONGEST_CHECK_MS))
    if (leftMs <= 0 && !isBusy) this.close()
    else this.cancelTimer = clock.after(delayMs, () => this.checkIdle())
  }

  private remove(): void {
    if (this.isRemoved) return
    this.isRemoved = true
    this.node.state.set(OBJECT + this.key, undefined)
    this.events.removed()
    this.close()
  }
}
