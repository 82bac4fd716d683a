import { detached } from '@hearsay/memberlist/internal'
import type { Slices } from '../node/load/slices.ts'
import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer, Clock } from '../runtime/runtime.ts'
import type { Origin } from './protocol.ts'
import type { Task, Tasks } from './tasks.ts'

export interface Watcher {
  readonly timeoutMs: number
  readonly stuckMs: number
  /**
   * Reports the object's oldest task once it has run for half of `timeoutMs`. The report is
   * repeated at each check, and whenever a call that the task made is answered. When the task ends,
   * this is called with undefined.
   */
  slow(task: Task | undefined): void
  /**
   * Called when a task has run longer than `timeoutMs`. It is not called if an older task with the
   * same name is also overdue.
   */
  stuck(task: Task): void
  /** Called when a task has run longer than `stuckMs`. */
  giveUp(task: Task): void
}

const SHORTEST_CHECK_MS = 50
const LONGEST_CHECK_MS = 3_600_000

/**
 * Tracks the running tasks of one object (its `open`, calls and `close`), and reports those that
 * run too long. The tasks share one timer, so that a call does not need its own.
 */
export class Activity {
  /** The running tasks, oldest first. */
  readonly running = new Set<Task>()
  private readonly clock: Clock
  private readonly slices: Slices
  private readonly tasks: Tasks
  private readonly watcher: Watcher
  private cancelTimer: CancelTimer | undefined

  constructor(node: ClusterNode, tasks: Tasks, watcher: Watcher) {
    this.clock = node.clock
    this.slices = node.slices
    this.tasks = tasks
    this.watcher = watcher
  }

  get oldest(): Task | undefined {
    return this.running.values().next().value
  }

  begin(name: string, origin: Origin | undefined): Task {
    const task = this.tasks.begin(name, origin)
    this.running.add(task)
    if (this.cancelTimer === undefined) this.checkAt(Number.POSITIVE_INFINITY)
    return task
  }

  end(task: Task): void {
    this.tasks.end(task)
    if (this.running.delete(task) && task.isSlow) this.watcher.slow(undefined)
  }

  /**
   * Runs `open` or `close` through the scheduler, which spreads application code over time slices.
   * A deploy triggers thousands of them at once.
   */
  async run(name: string, work: () => unknown, origin?: Origin): Promise<unknown> {
    const task = this.begin(name, origin)
    try {
      return await this.slices.call(() => detached(() => task.run(work)))
    } finally {
      this.end(task)
    }
  }

  /** Stops tracking the tasks that are still running. */
  clear(): void {
    for (const task of this.running) this.end(task)
    this.cancelTimer?.()
    this.cancelTimer = undefined
  }

  /**
   * Schedules the next check for `time`, or earlier if a task that starts now would reach `stuckMs`
   * or half of `timeoutMs` before then.
   */
  private checkAt(time: number): void {
    const { clock, watcher } = this
    const delayMs = Math.min(time - clock.now(), watcher.timeoutMs / 2, watcher.stuckMs)
    const boundedMs = Math.max(SHORTEST_CHECK_MS, Math.min(delayMs, LONGEST_CHECK_MS))
    // Defer the check until Node has polled for I/O. If the event loop was blocked, the reply that
    // a task is waiting for may have arrived but not been read yet.
    this.cancelTimer = clock.after(boundedMs, () => clock.defer(() => this.check()))
  }

  private check(): void {
    const { oldest, watcher } = this
    const now = this.clock.now()
    this.cancelTimer = undefined
    if (oldest === undefined) return
    let dueAt = oldest.startedAt + watcher.stuckMs
    if (dueAt <= now) {
      watcher.giveUp(oldest)
      return
    }
    const slowAt = oldest.startedAt + watcher.timeoutMs / 2
    oldest.isSlow = slowAt <= now
    if (oldest.isSlow) {
      oldest.onAnswer = () => watcher.slow(oldest)
      watcher.slow(oldest)
    } else dueAt = Math.min(dueAt, slowAt)
    const stuckNames = new Set<string>()
    for (const task of this.running) {
      if (now < task.startedAt + watcher.timeoutMs) {
        dueAt = Math.min(dueAt, task.startedAt + watcher.timeoutMs)
        break
      }
      if (!task.isStuck && !stuckNames.has(task.name)) watcher.stuck(task)
      task.isStuck = true
      stuckNames.add(task.name)
    }
    this.checkAt(dueAt)
  }
}
