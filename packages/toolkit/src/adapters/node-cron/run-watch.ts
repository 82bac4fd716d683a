import { systemClock } from '@hearsay/memberlist/internal'
import { listen } from './listen.ts'
import type { Task, TaskEvent } from './tasks.ts'

const STOPS = ['task:stopped', 'task:destroyed']

/**
 * Watches a task's events to learn how a run ended. It also detects the cases in which a run is
 * over, but node-cron 4.6 never calls `onComplete`:
 * - The process of a background task exits. It crashed, ended itself, or was killed by `stop`,
 *   `destroy` or `maxExecutions` before its last message.
 * - That process has stopped waiting for the answer of `shouldRun`.
 * - A task is stopped during its `maxRandomDelay`, which drops the timer that would start the run.
 */
export class RunWatch {
  isOver = false
  /** How the run ended. Undefined until a task has reported that. */
  outcome: 'done' | 'failed' | undefined
  private readonly dueAt: number
  private readonly over: () => void
  /**
   * The tasks that this run may belong to. Tasks can share a name, and node-cron gives us only the
   * name.
   */
  private readonly candidates: Set<Task>
  private readonly stops: (() => void)[] = []

  /** @param graceMs how long to wait before ending a run whose state is unknown */
  constructor(tasks: readonly Task[], dueAt: number, graceMs: number, over: () => void) {
    this.dueAt = dueAt
    this.over = over
    this.candidates = new Set(tasks)
    for (const task of tasks) {
      this.onRun(task, 'execution:finished', () => (this.outcome ??= 'done'))
      this.onRun(task, 'execution:failed', () => (this.outcome = 'failed'))
      if (task.taskPath === undefined) this.watchInline(task)
      else this.watchBackground(task, graceMs)
    }
  }

  stop(): void {
    for (const stop of this.stops.splice(0)) stop()
    this.candidates.clear()
  }

  private watchInline(task: Task): void {
    // Detect a task that is stopped during its random delay, and so never runs. `execution:started`
    // fires before that delay, but `startedAt` is set only after it.
    this.onRun(task, 'execution:started', ({ execution }) =>
      this.on(task, STOPS, () =>
        systemClock.defer(() => execution?.startedAt === undefined && this.end(task)),
      ),
    )
  }

  private watchBackground(task: Task, graceMs: number): void {
    const { forkProcess: child, options } = task
    const end = (): void => this.end(task)
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) {
      systemClock.defer(end)
    }
    if (child !== undefined) this.stops.push(listen(child, 'exit', end))
    this.onRun(task, 'execution:skipped', end)
    this.onRun(task, 'execution:started', () => {
      const delayEndsAt = systemClock.now() + (options?.maxRandomDelay ?? 0)
      // The task may have been stopped during its random delay, in which case it never runs. But
      // the child process does not report when the delay ends, so the job may also be running
      // already. Therefore wait `graceMs` before ending the run.
      this.on(task, STOPS, () => {
        if (systemClock.now() < delayEndsAt) this.stops.push(systemClock.after(graceMs, end))
      })
    })
  }

  private onRun(task: Task, event: string, listener: (event: TaskEvent) => void): void {
    this.on(task, [event], (given) => {
      if (given.date.getTime() === this.dueAt) listener(given)
    })
  }

  private on(task: Task, events: readonly string[], listener: (event: TaskEvent) => void): void {
    for (const event of events) this.stops.push(listen(task, event, listener))
  }

  private end(task: Task): void {
    if (!this.candidates.delete(task) || this.candidates.size > 0) return
    this.isOver = true
    this.stop()
    this.over()
  }
}
