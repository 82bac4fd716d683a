import type { Builds } from './builds.ts'
import { DAY_MS, type Plan } from './plan.ts'
import { Scheduler } from './scheduler.ts'

const START_MS = Date.UTC(2030, 0, 1)

/** `details` adds every status and disk operation to the trace. */
export type Tracing = 'off' | 'on' | 'details'

/** What all parts of one run share: its plan, its time and its trace. */
export class World {
  readonly plan: Plan
  readonly builds: Builds
  readonly scheduler = new Scheduler()
  readonly trace: string[] = []
  readonly isTraced: boolean
  readonly isDetailed: boolean
  hasFaults = true

  constructor(plan: Plan, builds: Builds, tracing: Tracing) {
    this.plan = plan
    this.builds = builds
    this.isTraced = tracing !== 'off'
    this.isDetailed = tracing === 'details'
  }

  get trueTime(): number {
    return START_MS + this.scheduler.now
  }

  /** Runs a part of a fault later, unless the faults have ended by then. */
  during(delayMs: number, task: () => void): void {
    this.scheduler.after(delayMs, undefined, () => {
      if (this.hasFaults) task()
    })
  }

  log(text: string): void {
    if (!this.isTraced) return
    const { now, workedMs } = this.scheduler
    const day = (now / DAY_MS).toFixed(1).padStart(5)
    this.trace.push(`day ${day} ${(workedMs / 1_000).toFixed(3).padStart(8)} s  ${text}`)
  }
}
