import { type Clock, realTimers } from '../../clock.ts'
import { Queue } from '../../queue.ts'
import { TimeSlices } from './time-slices.ts'

/**
 * A longer queue runs without a pause, so that the excess waits in the sockets and their peers.
 * Small calls are kept on the heap, so a full queue has to fit well into a heap of 64 MiB.
 */
const MAX_BYTES = 16 * 1024 * 1024
/** The memory that a task takes besides its data. */
const TASK_BYTES = 1_024

export interface Task {
  /** Calls the application, and never throws. Returns true if its work goes on in a microtask. */
  readonly run: () => boolean
  readonly bytes: number
  readonly addedAt: number
  /**
   * Runs right after the task, and returns whether a reply was just resolved. If a pause has delayed
   * the task, the next one does not start until the code that awaits that reply has continued.
   */
  afterRun?: () => boolean
}

/**
 * Runs a member's handlers and `message` listeners in the order in which their calls arrived, and
 * in time slices. Between two slices, replies leave, probes are answered and cancellations are read.
 *
 * Waiting here must change only when a callback runs. docs/internals/links.md lists what the queue
 * and its users preserve: order, throughput, resources and determinism.
 */
export class CallbackQueue {
  /** The task that was added last, if it is still waiting. */
  newest: Task | undefined
  private readonly clock: Pick<Clock, 'now'>
  private readonly slices: TimeSlices
  private readonly tasks = new Queue<Task>()
  /** How many of the first waiting tasks a pause has delayed. */
  private delayed = 0
  private bytes = 0
  private isRunning = false

  constructor(clock: Pick<Clock, 'now'>) {
    this.clock = clock
    this.slices = new TimeSlices(clock, () => this.start())
  }

  /** Whether a new task would run before the event loop goes on. */
  get isFree(): boolean {
    return this.tasks.size === 0 && !this.slices.isPaused
  }

  /** How long the oldest task has been waiting, or undefined if no task is waiting. */
  get waitedMs(): number | undefined {
    const { first } = this.tasks
    return first === undefined ? undefined : this.clock.now() - first.addedAt
  }

  /** Queues a task that keeps `dataBytes` in memory. It runs in a microtask at the earliest. */
  add(run: Task['run'], dataBytes = 0): void {
    const bytes = TASK_BYTES + dataBytes
    this.newest = this.tasks.push({ run, bytes, addedAt: this.clock.now() }).item
    this.bytes += bytes
    this.start()
  }

  /** Runs a synchronous callback at once if no other is ahead of it, and returns whether it did. */
  runIfIdle(callback: () => void): boolean {
    if (this.isRunning || this.slices.isPaused) return false
    this.slices.startCounting()
    callback()
    this.slices.count()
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

  private start(): void {
    if (this.isRunning) return
    this.isRunning = true
    void Promise.resolve().then(this.run)
  }

  private readonly run = (): void => {
    this.slices.startCounting()
    this.runTasks()
  }

  private runTasks(): void {
    while (!this.slices.isPaused || this.bytes > MAX_BYTES) {
      const task = this.tasks.shift()
      if (task === undefined) break
      if (task === this.newest) this.newest = undefined
      this.bytes -= task.bytes
      const wasDelayed = this.delayed-- > 0
      const isAsync = task.run()
      // Without a pause, the next task arrived together with the result, so it need not wait. Each
      // tick lets the links write, which would cost a system call for every reply.
      if (task.afterRun?.() && wasDelayed) {
        // A tick that a microtask requests runs after all microtasks, however long their chains are.
        realTimers.queueMicrotask(() => realTimers.nextTick(this.proceed))
        return
      }
      if (isAsync) {
        void Promise.resolve().then(this.proceed)
        return
      }
      this.slices.count()
    }
    this.delayed = this.tasks.size
    this.isRunning = false
  }

  private readonly proceed = (): void => {
    this.slices.count()
    this.runTasks()
  }
}
