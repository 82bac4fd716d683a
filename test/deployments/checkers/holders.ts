import { isAlive, type Replica } from '../fleet.ts'
import type { Context } from './checker.ts'

interface Holder {
  readonly replica: Replica
  readonly signal: AbortSignal
}

/** The processes that believe they hold one lease. It reports any two that do so at once. */
export class Holders {
  private readonly context: Context
  private readonly name: string
  private readonly holders = new Set<Holder>()

  constructor(context: Context, name: string) {
    this.context = context
    this.name = name
  }

  /** A frozen holder does not count, but its signal has to be aborted when it wakes. */
  get active(): Replica[] {
    const { now } = this.context.fleet
    return [...this.holders]
      .filter(
        ({ replica, signal }) => isAlive(replica) && replica.frozenUntil < now && !signal.aborted,
      )
      .map(({ replica }) => replica)
  }

  /** Holds the lease until the signal aborts or the time is over. */
  async hold(replica: Replica, signal: AbortSignal, durationMs = Infinity): Promise<void> {
    const { fleet } = this.context
    const holder = { replica, signal }
    fleet.log(replica.id, `takes the ${this.name}`)
    for (const { replica: former } of this.holders) {
      const frozenMs = former.frozenUntil - fleet.now
      if (frozenMs >= 0) fleet.world.after(frozenMs + 0.01, () => this.check())
    }
    this.holders.add(holder)
    this.check()
    await new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve())
      replica.process.runtime.clock.after(signal.aborted ? 0 : durationMs, resolve)
    })
    this.holders.delete(holder)
    fleet.log(replica.id, `${signal.aborted ? 'loses' : 'releases'} the ${this.name}`)
  }

  check(): void {
    const { fleet, excuses, fail } = this.context
    const { active } = this
    for (const [index, one] of active.entries()) {
      const other = active.slice(index + 1).find((each) => !excuses.wereSplit(one, each, fleet.now))
      if (other) fail(`${one.id} and ${other.id} both hold the ${this.name}`)
    }
  }
}
