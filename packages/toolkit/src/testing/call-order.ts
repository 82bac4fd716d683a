import type { Cluster } from '../cluster.ts'
import { stopOf } from '../common/emitter.ts'
import type { Scheduler } from '../runtime/virtual/scheduler.ts'

type Around = (call: () => unknown) => unknown

/**
 * Removes two races of a real network from tests. A call such as `ask` or `publish` waits until
 * earlier handlers and subscriptions are known to all processes. It also resolves only after its
 * messages have arrived.
 */
export class CallOrder {
  private readonly scheduler: Scheduler
  private readonly seen = new WeakSet<object>()
  private announcing: Promise<void> | undefined

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /**
   * Patches the methods of this cluster in place, so that it remains a real `Cluster` for the
   * adapters.
   */
  apply(cluster: Cluster): void {
    const { announce, ordered, delivered } = this
    intercept(cluster, {
      handle: announce,
      ask: ordered,
      claim: ordered,
      lock: ordered,
      ready: ordered,
      leave: ordered,
      topic: this.onResult({ subscribe: announce, publish: ordered }),
      limiter: this.onResult({ take: ordered }),
      // A write must start at once, so that this process can read the value right after the call.
      // It therefore does not wait until the peers know of new handlers and subscriptions.
      map: this.onResult({ set: delivered, delete: delivered }),
    })
  }

  private onResult(methods: Readonly<Record<string, Around>>): Around {
    return (call) => {
      const result = call() as object
      if (!this.seen.has(result)) intercept(result, methods)
      this.seen.add(result)
      return result
    }
  }

  private readonly announce: Around = (call) => {
    const stop = call() as () => void
    this.holdCalls()
    return stopOf(() => {
      stop()
      this.holdCalls()
    })
  }

  private holdCalls(): void {
    this.announcing ??= this.scheduler.settle().then(() => {
      this.announcing = undefined
    })
  }

  private readonly ordered: Around = (call) =>
    this.delivered(() => this.announcing?.then(call) ?? call())

  private readonly delivered: Around = (call) =>
    this.scheduler.during(Promise.resolve(call())).finally(() => this.scheduler.settle())
}

function intercept(target: object, methods: Readonly<Record<string, Around>>): void {
  for (const [name, around] of Object.entries(methods)) {
    const original = Reflect.get(target, name) as (...given: unknown[]) => unknown
    const value = (...given: unknown[]): unknown => around(() => original.apply(target, given))
    Object.defineProperty(target, name, { value, configurable: true, writable: true })
  }
}
