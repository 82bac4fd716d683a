import { AsyncLocalStorage } from 'node:async_hooks'
import type { ClusterNode } from '../node/node.ts'
import type { Clock } from '../runtime/runtime.ts'
import type { Origin } from './protocol.ts'
import type { Awaited } from './waits.ts'

const storage = new AsyncLocalStorage<Task>()

/** One `open`, call or `close` of an object. */
export class Task {
  readonly name: string
  readonly startedAt: number
  readonly isTracked: boolean
  readonly origin: Origin | undefined
  isRunning = true
  isStuck = false
  /** It has outlasted half of `timeoutMs`. */
  isSlow = false
  /** Its calls of objects that have no answer yet, and when that number last changed. */
  private unanswered = 0
  private changedAt = 0

  constructor(name: string, startedAt: number, isTracked: boolean, origin: Origin | undefined) {
    this.name = name
    this.startedAt = startedAt
    this.isTracked = isTracked
    this.origin = origin
  }

  run<Result>(work: () => Result): Result {
    return this.isTracked ? storage.run(this, work) : work()
  }

  countCall(change: 1 | -1, now: number): void {
    this.unanswered += change
    this.changedAt = now
  }

  hasWaitedSince(time: number): boolean {
    return this.unanswered > 0 && this.changedAt <= time
  }
}

/** Tells the calls that objects make, which are nested, from those of the rest of the program. */
export class Tasks {
  /**
   * Before Node 24, an `AsyncLocalStorage` slows every promise of the process. So it is used only
   * where closing depends on it: with concurrent objects, and while the process leaves.
   */
  isTracking = false
  /** Until then, any code may belong to a task that is not tracked. */
  guessUntil = Number.POSITIVE_INFINITY
  /** Finds what a task of the object with this key waits for. The router sets it. */
  findAwaited: ((task: Task, key: string) => Awaited | undefined) | undefined
  private readonly clock: Clock
  private untracked = 0

  constructor({ clock }: ClusterNode) {
    this.clock = clock
  }

  /** The task whose code runs now, if it is tracked. */
  get current(): Task | undefined {
    const task = storage.getStore()
    return task?.isRunning === true ? task : undefined
  }

  /** Whether the code that runs now belongs to a task, or might. */
  get isNested(): boolean {
    return this.current !== undefined || (this.untracked > 0 && this.clock.now() < this.guessUntil)
  }

  begin(name: string, origin: Origin | undefined): Task {
    const isTracked = this.isTracking || origin !== undefined
    if (!isTracked) this.untracked++
    return new Task(name, this.clock.now(), isTracked, origin)
  }

  end(task: Task): void {
    if (task.isRunning && !task.isTracked) this.untracked--
    task.isRunning = false
  }
}
