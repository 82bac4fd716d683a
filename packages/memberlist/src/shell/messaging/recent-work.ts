import { type Clock, within } from '../../clock.ts'

/**
 * An `ask` may have no timeout, and a peer may never finish its stream. So `leave` waits for such
 * work only this long after its start.
 */
export const GRACE_MS = 250

/** The work that began in one millisecond. It shares a counter, so that a burst stays cheap. */
export interface WorkGroup {
  readonly deadline: number
  running: number
  onEnded?: () => void
}

/** Tracks pieces of work, each until it has ended or is `GRACE_MS` old. */
export class RecentWork {
  private readonly clock: Clock
  /** The oldest group comes first. */
  private readonly groups: WorkGroup[] = []

  constructor(clock: Clock) {
    this.clock = clock
  }

  get isEmpty(): boolean {
    return this.awaited(this.clock.now()).length === 0
  }

  /** Counts one piece of work, until the result is passed to `end`. */
  begin(): WorkGroup {
    const { groups } = this
    const now = Math.floor(this.clock.now())
    let group = groups.at(-1)
    if (group?.deadline !== now + GRACE_MS) {
      group = { deadline: now + GRACE_MS, running: 0 }
      groups.push(group)
      while (groups[0].deadline <= now) groups.shift()
    }
    group.running++
    return group
  }

  end(group: WorkGroup): void {
    if (--group.running === 0) group.onEnded?.()
  }

  /** Resolves when all work so far has ended or is too old. Only one caller may use this method. */
  async settled(): Promise<void> {
    const now = this.clock.now()
    const waits = this.awaited(now).map((group) => {
      const ended = new Promise<void>((resolve) => (group.onEnded = resolve))
      return within(this.clock, group.deadline - now, ended, true)
    })
    await Promise.all(waits)
  }

  private awaited(now: number): WorkGroup[] {
    return this.groups.filter(({ running, deadline }) => running > 0 && deadline > now)
  }
}
