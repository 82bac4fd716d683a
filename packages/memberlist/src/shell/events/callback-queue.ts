import { type Clock, realTimers, systemClock } from '../../clock.ts'
import { Queue } from '../../queue.ts'

/** How long callbacks run before the event loop gets a turn: at least, and at most. */
const SLICE_MS = 10
const LONGEST_SLICE_MS = 2_500
/** Callbacks get this multiple of the time that the process spends on its other work. */
const SHARE = 4
/** `SHARE` lengthens a slice only this far, so that an overloaded member still answers probes. */
const SHARE_LIMIT_MS = 500
/**
 * How many turns of the event loop the queue pauses between two slices. One turn is not enough to
 * send the replies: after a slow callback, links and overdue timers first spend a few turns reading
 * the sockets. A turn with `SLICE_MS` of other work ends the pause early, or callbacks would starve.
 */
const PAUSE_TURNS = 4
/**
 * A longer queue runs without a pause, so that the excess waits in the sockets and their peers.
 * Small calls are kept on the heap, so a full queue has to fit well into a heap of 64 MiB.
 */
const MAX_BYTES = 16 * 1024 * 1024
/** The memory that a task takes besides its data. */
const TASK_BYTES = 1_024

/** Calls the application, and never throws. Returns true if its work goes on in a microtask. */
type Task = () => boolean

interface QueuedTask {
  readonly run: Task
  readonly bytes: number
  readonly addedAt: number
}

/** The time that the callbacks of all members in this thread have taken. */
let allCallbacksMs = 0

/**
 * Runs a member's handlers and `message` listeners in the order in which their calls arrived, and
 * in time slices. Between two slices, replies leave, probes are answered and cancellations are read.
 *
 * A slice grows with the application's other work, so that the callbacks keep up in a busy process.
 *
 * Waiting here must change only when a callback runs. docs/internals/links.md lists what the queue
 * and its users preserve: order, throughput, resources and determinism.
 */
export class CallbackQueue {
  /** How many tasks were ever added, which is also the number of the newest task. */
  added = 0
  private readonly clock: Pick<Clock, 'now'>
  private readonly tasks = new Queue<QueuedTask>()
  /** The callbacks of `after`, by the number of the task that they wait for. */
  private readonly waiters = new Map<number, (() => void)[]>()
  /** A pause has delayed the waiting tasks up to this number. */
  private lastDelayed = 0
  private bytes = 0
  private leftMs = SLICE_MS
  private countedAt = 0
  private isRunning = false
  private isPaused = false
  /** How many more short turns `watchTurns` waits for, or 0 if it is not running. */
  private turnsLeft = 0

  constructor(clock: Pick<Clock, 'now'>) {
    this.clock = clock
  }

  /** Whether a new task would run before the event loop goes on. */
  get isFree(): boolean {
    return this.tasks.size === 0 && !this.isPaused
  }

  /** The number of the latest task that has started. */
  get started(): number {
    return this.added - this.tasks.size
  }

  /** How long the oldest task has been waiting, or undefined if no task is waiting. */
  get waitedMs(): number | undefined {
    const { first } = this.tasks
    return first === undefined ? undefined : this.clock.now() - first.addedAt
  }

  /** Queues a task that keeps `dataBytes` in memory. It runs in a microtask at the earliest. */
  add(run: Task, dataBytes = 0): void {
    const bytes = TASK_BYTES + dataBytes
    this.tasks.push({ run, bytes, addedAt: this.clock.now() })
    this.added++
    this.bytes += bytes
    this.start()
  }

  /** Runs a synchronous callback at once if no other is ahead of it, and returns whether it did. */
  runIfIdle(callback: () => void): boolean {
    if (this.isRunning || this.isPaused) return false
    this.countedAt = this.clock.now()
    callback()
    this.count()
    return true
  }

  /**
   * Resolves when the tasks that are queued now have run.
   * @param heldBytes what the caller holds while it waits, which counts towards the queue's limit
   */
  passed(heldBytes = 0): Promise<void> {
    return new Promise((resolve) =>
      this.add(() => {
        resolve()
        return true
      }, heldBytes),
    )
  }

  /**
   * Calls `resolve` right after the waiting task with this number has run. If a pause has delayed
   * that task, the next one does not start until the code that awaits the result has continued.
   */
  after(task: number, resolve: () => void): void {
    const waiters = this.waiters.get(task)
    if (waiters === undefined) this.waiters.set(task, [resolve])
    else waiters.push(resolve)
  }

  private start(): void {
    if (this.isRunning) return
    this.isRunning = true
    void Promise.resolve().then(this.run)
  }

  private readonly run = (): void => {
    this.countedAt = this.clock.now()
    this.runTasks()
  }

  private runTasks(): void {
    while (!this.isPaused || this.bytes > MAX_BYTES) {
      const task = this.tasks.shift()
      if (task === undefined) break
      this.bytes -= task.bytes
      const isAsync = task.run()
      // Without a pause, the next task arrived together with the result, so it need not wait. Each
      // tick lets the links write, which would cost a system call for every reply.
      if (this.resolveWaiters() && this.started <= this.lastDelayed) {
        // A tick that a microtask requests runs after all microtasks, however long their chains are.
        realTimers.queueMicrotask(() => realTimers.nextTick(this.proceed))
        return
      }
      if (isAsync) {
        void Promise.resolve().then(this.proceed)
        return
      }
      this.count()
    }
    this.lastDelayed = this.added
    this.isRunning = false
  }

  /** Ends the waits for the latest task, and returns whether there were any. */
  private resolveWaiters(): boolean {
    const waiters = this.waiters.size > 0 ? this.waiters.get(this.started) : undefined
    if (waiters === undefined) return false
    this.waiters.delete(this.started)
    for (const resolve of waiters) resolve()
    return true
  }

  private readonly proceed = (): void => {
    this.count()
    this.runTasks()
  }

  /** Charges the latest task's time to the slice, and begins a pause if that is used up. */
  private count(): void {
    const spentMs = this.clock.now() - this.countedAt
    this.countedAt += spentMs
    allCallbacksMs += spentMs
    this.leftMs -= spentMs
    if (this.leftMs > 0 || this.isPaused) return
    const isWatching = this.turnsLeft > 0
    this.isPaused = true
    this.turnsLeft = PAUSE_TURNS
    if (!isWatching) void this.watchTurns()
  }

  /** Begins a new slice after each long turn, and a last one after a row of short turns. */
  private async watchTurns(): Promise<void> {
    let otherWorkMs = 0
    while (this.turnsLeft > 0) {
      // Other members' callbacks are left out, or two members would lengthen each other's slices.
      const before = this.clock.now() - allCallbacksMs
      // The turn is a real one, so that a test's fake timers cannot stop the queue.
      await new Promise<void>((resolve) => systemClock.defer(resolve))
      const turnMs = this.clock.now() - allCallbacksMs - before
      otherWorkMs += turnMs
      if (turnMs >= SLICE_MS) this.turnsLeft = PAUSE_TURNS
      else if (--this.turnsLeft > 0) continue
      this.leftMs = sliceAfter(otherWorkMs)
      otherWorkMs = 0
      this.isPaused = false
      this.start()
    }
  }
}

/** The length of the next slice, given the other work since the previous slice began. */
function sliceAfter(otherWorkMs: number): number {
  const shareMs = Math.min(SHARE * otherWorkMs, SHARE_LIMIT_MS)
  return Math.min(Math.max(SLICE_MS, shareMs, otherWorkMs), LONGEST_SLICE_MS)
}
