import { keyOf } from '../common/ids.ts'
import { text } from '../common/shapes.ts'
import { oncePerTurn } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import type { HealthReason } from '../node/health.ts'
import { TaskQueue } from '../node/load/slices.ts'
import { HANDLES } from '../node/members/view.ts'
import type { ClusterNode } from '../node/node.ts'
import { CloseQueue } from './close-queue.ts'
import { type Definition, type HostParts, Instance } from './instance.ts'
import {
  DEFINES,
  isOpenRequest,
  LEAVING,
  OPEN,
  type OpenRequest,
  type OpenResult,
  objectLimits,
  WANTED,
} from './protocol.ts'

/**
 * Before it exits, a leaving process asks each caller to confirm that it has no calls in flight.
 * This is how long it waits for a caller whose event loop is blocked.
 */
const CALLERS_MS = 5_000
/**
 * During a shutdown, the running calls of a concurrent object get this fraction of the remaining
 * time. The rest is left for its `close` function.
 */
const CALLS_SHARE = 0.8
const cutTime = (from: number, deadline: number): number => from + CALLS_SHARE * (deadline - from)
/** The memory that hearsay uses for an open object, not counting the object itself. */
const INSTANCE_BYTES = 8_192

/** Opens, tracks and closes the objects that live in this process. */
export class ObjectHost implements Feature {
  readonly instances = new Map<string, Instance>()
  private readonly node: ClusterNode
  private readonly stuck = new Set<Instance>()
  private readonly parts: HostParts
  private readonly definitions = new Map<string, Definition>()
  private readonly warnSoon: () => void
  /**
   * The reasons why leases were lost in this turn of the event loop. Leases are usually all lost
   * together, so we log one warning for all of them.
   */
  private causes: string[] = []
  private isPastDeadline = false
  /**
   * The object types that this process has stopped hosting because it is shutting down (`away`),
   * and those that it hosts again because no other process can (`back`).
   */
  private readonly vacated = new Map<string, 'away' | 'back'>()

  constructor(node: ClusterNode, parts: HostParts) {
    this.node = node
    this.parts = parts
    this.warnSoon = oncePerTurn(node.clock, () => {
      const { causes } = this
      this.causes = []
      node.logger.warn(`${causes.length} objects were dropped without \`close\`. ${causes[0]}`)
    })
    node.requests.handle(OPEN, isOpenRequest, (request, { from }) => this.open(request, from))
    node.requests.handle(WANTED, text, (key) => this.instances.get(key)?.closeQueue?.prefer(key))
    node.keepAlive.hold()
  }

  /**
   * Registers an object type. Defining a name again, as after a hot reload, affects only the
   * objects that open afterwards.
   */
  define(definition: Definition): void {
    const { node } = this
    this.definitions.set(definition.name, definition)
    if (definition.isConcurrent) this.parts.tasks.isTracking = true
    if (node.phase === 'leaving' || this.isAway(definition.name)) return
    node.state.set(HANDLES + DEFINES + definition.name, true)
  }

  /**
   * Whether this process can still open objects of this type for its own calls, although it is
   * leaving.
   */
  canReopen(name: string): boolean {
    return this.definitions.has(name) && !this.isPastDeadline
  }

  reasons(): HealthReason[] {
    const { stuck } = this
    for (const instance of stuck) if (instance.stuckTask === undefined) stuck.delete(instance)
    const first = stuck.values().next().value?.stuckTask
    if (first === undefined) return []
    const others = stuck.size > 1 ? `, and ${stuck.size - 1} more objects are stuck` : ''
    const message = `${first} has outlasted \`timeoutMs\`${others}. Add a timeout to the operation that it awaits, or set \`stuckMs\`.`
    return [{ code: 'object-stuck', message }]
  }

  /**
   * When hearsay begins to shut down on a signal, closes the objects whose type another process can
   * host. The rest stay open, because the application's servers are still receiving requests for
   * them.
   */
  vacate(startsAt: number, deadline: number): Promise<unknown> {
    const { node } = this
    const cutAt = cutTime(startsAt, deadline)
    const update = (): void => {
      if (node.phase === 'leaving') return
      for (const name of this.definitions.keys()) this.place(name, cutAt, deadline)
    }
    node.view.changes.add(update)
    update()
    const moving = [...this.instances].filter(([, { status }]) => this.isAway(status.type))
    const hasMoved = (): boolean => moving.every(([key, each]) => this.instances.get(key) !== each)
    return node.leaving.until(hasMoved, deadline)
  }

  /**
   * Closes the remaining objects. This happens early in the shutdown, so that their `close`
   * functions can still use the other features.
   */
  drain(deadline: number): Promise<unknown> {
    const cutAt = cutTime(this.node.clock.now(), deadline)
    const { tasks } = this.parts
    tasks.isTracking = true
    // If no other process can host an object, we still open it for calls that other objects make.
    // Recognizing those calls needs `AsyncLocalStorage`. While a method that started without it is
    // running, we assume that every call comes from an object. Stop assuming that at `cutAt`.
    // Otherwise one hanging method would let us open objects right up to the deadline, and we would
    // have to drop them.
    tasks.guessUntil = Math.min(tasks.guessUntil, cutAt)
    this.withdraw([...this.definitions.keys()], cutAt, deadline)
    return this.untilEmpty(deadline)
  }

  async handOver(deadline: number): Promise<void> {
    const { node } = this
    await this.completeWork(deadline)
    if (this.parts.counts.opened === 0) return
    // Ask all members, because a process that is still joining can call objects too.
    const callers = node.membership.members.filter(({ name }) => !node.isLost(name))
    const options = { timeoutMs: CALLERS_MS }
    await Promise.allSettled(
      callers.map(({ name }) => node.requests.request(name, LEAVING, undefined, options)),
    )
  }

  /**
   * Waits until all objects are closed, and drops those that are still open at the deadline. This
   * runs again after the handover, because a call that was in flight may have reopened an object.
   */
  async completeWork(deadline: number): Promise<void> {
    const { node, instances } = this
    if (await this.untilEmpty(deadline)) return
    node.leaving.warn(
      `${instances.size} objects were dropped, because a call, \`open\` or \`close\` outlasted \`drainTimeoutMs\`.`,
    )
    this.parts.counts.lost += instances.size
    this.stop()
  }

  exit(): string | undefined {
    const { size } = this.instances
    return size > 0 ? `${size} objects that were not closed` : undefined
  }

  stop(): void {
    this.isPastDeadline = true
    for (const instance of this.instances.values()) instance.abandon('this process leaves')
  }

  private isAway(name: string): boolean {
    return this.vacated.get(name) === 'away'
  }

  /**
   * Stops hosting an object type if another process can host it, and resumes hosting it if no other
   * process can any more. A type is given up only once, because processes that stop together would
   * otherwise pass it back and forth.
   */
  private place(name: string, cutAt: number, deadline: number): void {
    const { node, vacated } = this
    const isTaker = (member: string): boolean => member !== node.self.name && node.canReach(member)
    const hasTaker = node.view.candidates(DEFINES + name).some(isTaker)
    if (hasTaker && !vacated.has(name)) {
      vacated.set(name, 'away')
      this.withdraw([name], cutAt, deadline)
    } else if (!hasTaker && this.isAway(name)) {
      vacated.set(name, 'back')
      node.state.set(HANDLES + DEFINES + name, true)
    }
  }

  private withdraw(names: readonly string[], cutAt: number, deadline: number): void {
    const { clock, leaving, state, slices } = this.node
    for (const name of names) state.set(HANDLES + DEFINES + name, undefined)
    const endsAt = Math.min(deadline, leaving.killedAt)
    const queues = new Map(
      names.map((name) => [name, new CloseQueue(clock, endsAt, leaving.signalledAt)]),
    )
    // Close the objects in time slices, because each close aborts a signal and so runs the
    // application's listeners.
    const closings = new TaskQueue(slices)
    for (const instance of this.instances.values()) {
      const queue = queues.get(instance.status.type)
      if (queue === undefined) continue
      instance.closeQueue ??= queue
      closings.run(() => instance.close(cutAt))
    }
  }

  private untilEmpty(deadline: number): Promise<boolean> {
    return this.node.leaving.until(() => this.instances.size === 0, deadline)
  }

  private open(request: OpenRequest, from: string): OpenResult | Promise<OpenResult> {
    const { node, instances } = this
    const { name, id, mayDecline } = request
    const definition = this.definitions.get(name)
    const isReopening = node.phase === 'leaving' && from === node.self.name && this.canReopen(name)
    const isTaking = node.phase === 'ready' && !this.isAway(name)
    if (definition === undefined || !(isTaking || isReopening)) {
      return {
        outcome: 'unable',
        problem: `${node.self.name} does not accept objects of this type now.`,
      }
    }
    const key = keyOf(name, id)
    const known = instances.get(key)
    // Reply at once if the instance is stuck. If its `open` never ends, every request that waited
    // for it would stay in memory.
    if (known?.stuckTask !== undefined) {
      return { outcome: 'unable', problem: `${known.stuckTask} is stuck at ${node.self.name}.` }
    }
    if (known !== undefined) return known.opened
    if (instances.size >= objectLimits.objects) return { outcome: 'full' }
    const { failures } = this.parts
    if (mayDecline === true && failures.declines(name, key)) {
      return { outcome: 'declined', failures: failures.countOf(name) }
    }
    if (!node.memory.shares.objects.reserve(INSTANCE_BYTES)) return { outcome: 'full' }
    return this.create(definition, id, key).opened
  }

  private create(definition: Definition, id: string, key: string): Instance {
    const { node, instances, parts } = this
    const { counts } = parts
    const removed = (): void => {
      instances.delete(key)
      node.memory.shares.objects.release(INSTANCE_BYTES)
      this.stuck.delete(instance)
      counts.open = instances.size
      if (instances.size === 0) node.leaving.idle.notify()
    }
    const lost = (reason: string): void => {
      counts.lost++
      this.causes.push(reason)
      this.warnSoon()
    }
    const stuck = (): unknown => this.stuck.add(instance)
    const events = { removed, lost, stuck }
    const instance: Instance = new Instance(node, parts, definition, { id, key }, events)
    instances.set(key, instance)
    counts.open = instances.size
    return instance
  }
}
