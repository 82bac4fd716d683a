import { detached } from '@hearsay/memberlist/internal'
import type { Slices } from '../node/load/slices.ts'
import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer, Clock } from '../runtime/runtime.ts'
import type { Origin } from './protocol.ts'
import type { Task, Tasks } from './tasks.ts'

export interface Watcher {
  readonly timeoutMs: number
  readonly stuckMs: number
  /** The oldest task has outlasted half of `timeoutMs`, or got an answer since. Undefined: it has ended. */
  slow(task: Task | undefined): void
  /** The task has outlasted `timeoutMs`, and is the only one of its name that has. */
  stuck(task: Task): void
  /** The task has outlasted `stuckMs`. */
  giveUp(task: Task): void
}

const SHORTEST_CHECK_MS = 50
const LONGEST_CHECK_MS = 3_600_000

/** The running tasks of one object. They share a timer, so that a call costs none. */
export class Activity {
  /** The oldest comes first. */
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

  /** Runs `open` or `close` in a slice, since thousands are due at once in a deploy. */
  async run(name: string, work: () => unknown, origin?: Origin): Promise<unknown> {
    const task = this.begin(name, origin)
    try {
      return await this.slices.call(() => detached(() => task.run(work)))
    } finally {
      this.end(task)
    }
  }

  /** Stops watching what still runs. */
  clear(): void {
    for (const task of this.running) this.end(task)
    this.cancelTimer?.()
    this.cancelTimer = undefined
  }

  /** It checks earlier if a task that begins from now on could be due by then. */
  private checkAt(time: number): void {
    const { clock, watcher } = this
    const delayMs = Math.min(time - clock.now(), watcher.timeoutMs / 2, watcher.stuckMs)
    const boundedMs = Math.max(SHORTEST_CHECK_MS, Math.min(delayMs, LONGEST_CHECK_MS))
    // If this thread was blocked, what a task waits for may have come already.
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
