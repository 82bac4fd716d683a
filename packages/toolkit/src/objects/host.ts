import { keyOf } from '../common/ids.ts'
import { Condition, oncePerTurn } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import type { ClusterNode } from '../node/node.ts'
import { HANDLES } from '../node/view.ts'
import { type Definition, Instance } from './instance.ts'
import {
  DEFINES,
  LEAVING,
  OPEN,
  type OpenRequest,
  type OpenResult,
  objectLimits,
} from './protocol.ts'
import { ObjectCounts } from './stats.ts'

/** How long a process that leaves waits for a caller whose thread is blocked. */
const CALLERS_MS = 5_000

/** The objects that live in this process. */
export class ObjectHost implements Feature {
  readonly instances = new Map<string, Instance>()
  private readonly node: ClusterNode
  private readonly counts: ObjectCounts
  private readonly definitions = new Map<string, Definition>()
  private readonly emptied: Condition
  private readonly warnSoon: () => void
  /** Why leases were lost in this turn. They usually go all at once. */
  private causes: string[] = []

  constructor(node: ClusterNode) {
    this.node = node
    this.counts = node.use(ObjectCounts)
    this.emptied = new Condition(node.clock)
    this.warnSoon = oncePerTurn(node.clock, () => {
      const { causes } = this
      this.causes = []
      node.logger.warn(`${causes.length} objects were dropped without \`close\`. ${causes[0]}`)
    })
    node.requests.handle(OPEN, (request: OpenRequest) => this.open(request))
    node.keepAlive.hold()
  }

  /** A second definition of a name, as after a hot reload, applies to objects that open from now on. */
  define(definition: Definition): void {
    const { node } = this
    this.definitions.set(definition.name, definition)
    if (node.phase !== 'leaving') node.state.set(HANDLES + DEFINES + definition.name, true)
  }

  /** Most objects close here, while `close` can still use the other features. */
  drain(graceMs: number): Promise<unknown> {
    const { state } = this.node
    for (const name of this.definitions.keys()) state.set(HANDLES + DEFINES + name, undefined)
    for (const instance of this.instances.values()) instance.close()
    return this.untilEmpty(graceMs)
  }

  async handOver(_graceMs: number, deadline: number): Promise<void> {
    const { node, instances } = this
    if (!(await this.untilEmpty(deadline - node.clock.now()))) {
      node.logger.warn(
        `${instances.size} objects were dropped, because a call, \`open\` or \`close\` outlasted \`drainTimeoutMs\`.`,
      )
      this.counts.lost += instances.size
      this.stop()
    }
    if (this.counts.opened === 0) return
    const callers = node.view.joined.filter(({ name }) => !node.isLost(name))
    const options = { timeoutMs: CALLERS_MS }
    await Promise.allSettled(
      callers.map(({ name }) => node.requests.request(name, LEAVING, undefined, options)),
    )
  }

  losses(): string[] {
    const { size } = this.instances
    return size > 0 ? [`${size} objects that were not closed`] : []
  }

  stop(): void {
    for (const instance of this.instances.values()) instance.abandon()
  }

  private untilEmpty(timeoutMs: number): Promise<boolean> {
    return this.emptied.until(() => this.instances.size === 0, timeoutMs)
  }

  private open({ name, id }: OpenRequest): OpenResult | Promise<OpenResult> {
    const { node, instances, counts } = this
    const definition = this.definitions.get(name)
    if (definition === undefined || node.phase !== 'ready') {
      return { outcome: 'unable', problem: `${node.self.name} takes no such objects.` }
    }
    const key = keyOf(name, id)
    const known = instances.get(key)
    if (known !== undefined) return known.opened
    if (instances.size >= objectLimits.objects) return { outcome: 'full' }
    const removed = (): void => {
      instances.delete(key)
      counts.open = instances.size
      if (instances.size === 0) this.emptied.notify()
    }
    const lost = (reason: string): void => {
      counts.lost++
      this.causes.push(reason)
      this.warnSoon()
    }
    const instance = new Instance(node, definition, { id, key }, { removed, lost })
    instances.set(key, instance)
    counts.open = instances.size
    return instance.opened
  }
}
