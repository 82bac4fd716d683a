import { systemClock, within } from '../../clock.ts'

/** An `ask` may have no timeout, so `leave` waits for its answer only this long after the call. */
const GRACE_MS = 250

/** The calls of one millisecond. They share a counter, so that a burst stays cheap. */
export interface AskGroup {
  readonly deadline: number
  running: number
  onEnded?: () => void
}

/** Tracks the application's calls of `ask`, each until it has ended or is `GRACE_MS` old. */
export class RecentAsks {
  /** The oldest group comes first. */
  private readonly groups: AskGroup[] = []

  get isEmpty(): boolean {
    return this.awaited(systemClock.now()).length === 0
  }

  /** Counts one call, until the result is passed to `end`. */
  begin(): AskGroup {
    const { groups } = this
    const now = Math.floor(systemClock.now())
    let group = groups.at(-1)
    if (group?.deadline !== now + GRACE_MS) {
      group = { deadline: now + GRACE_MS, running: 0 }
      groups.push(group)
      while (groups[0].deadline <= now) groups.shift()
    }
    group.running++
    return group
  }

  end(group: AskGroup): void {
    if (--group.running === 0) group.onEnded?.()
  }

  /** Resolves when each call so far has ended or is too old. Only one caller may use this method. */
  async settled(): Promise<void> {
    const now = systemClock.now()
    const waits = this.awaited(now).map((group) => {
      const ended = new Promise<void>((resolve) => (group.onEnded = resolve))
      return within(systemClock, group.deadline - now, ended, true)
    })
    await Promise.all(waits)
  }

  private awaited(now: number): AskGroup[] {
    return this.groups.filter(({ running, deadline }) => running > 0 && deadline > now)
  }
}
