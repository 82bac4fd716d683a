import { attached, detached, type Place, Queue } from '@hearsay/memberlist/internal'
import type { Clock, Runtime } from '../../runtime/runtime.ts'

/** The minimum time that the application's callbacks get in each turn of the event loop. */
const SLICE_MS = 10
/**
 * The maximum time that listeners, handlers and other callbacks get in one turn of the event loop.
 * Up to this limit, they get as much time as the application spent on its other work.
 */
const LONGEST_SLICE_MS = 2_500
/**
 * After callbacks have run this long without a break, we check whether leases need renewing. Leases
 * have enough slack to survive a shorter run, even if the application then blocks the event loop.
 */
const LONG_RUN_MS = 100
/**
 * The maximum number of async callbacks that are started before pending promises get to run. The
 * code after a callback's `await` runs later, in a microtask, where we cannot stop it when the time
 * is up. So we limit the number of such callbacks instead. At 1 ms per callback, a batch takes 50
 * ms.
 */
export const BATCH = 50

/** A backlog of callbacks. It runs one step at a time, taking turns with the other backlogs. */
export interface Backlog {
  isScheduled: boolean
  /** Does one step. Returns whether there is more to do. It must not throw. */
  step(): boolean
}

/** Limits the length of a time slice, so that a lease does not expire during it. */
export interface Limit {
  /**
   * Returns how much longer callbacks may run.
   * @param turnMs the estimated length of this turn of the event loop so far, including the
   * application's other work
   */
  spareMs(turnMs: number): number
  /**
   * Renews leases if needed. Called after callbacks have run for a long time, because the
   * application may block again before any timer fires.
   */
  renewIfDue(): void
}

/**
 * Limits how long the application's callbacks, such as listeners and handlers, run in each turn of
 * the event loop. That time is called a slice. Work that does not fit waits in backlogs (see
 * `Backlog`), which are served round-robin. Timers and hearsay's own messages run between slices, so
 * leases are renewed however much work is waiting.
 *
 * Callbacks get as much time as the application's other work. If that work has taken 100 ms since
 * the previous slice, the next slice may take 100 ms too. `SLICE_MS` is the minimum, and
 * `LONGEST_SLICE_MS` and `limit` set the maximum.
 *
 * A **run** consists of callbacks and the promise continuations that they trigger. Only runs use up
 * the slice, and all other time counts as other work. Idle time must not count, so we measure only
 * while a deferred task of ours keeps the event loop awake.
 */
export class Slices {
  limit: Limit | undefined
  private readonly clock: Clock
  private readonly afterPromises: Runtime['afterPromises']
  private readonly backlogs = new Queue<Backlog>()
  private readonly calls = new TaskQueue(this)
  /**
   * The state of the current event loop turn. In `idle`, no end-of-turn task is scheduled. In
   * `ending`, the turn's last callbacks and their promises are running.
   */
  private turn: 'idle' | 'open' | 'ending' = 'idle'
  /**
   * The time at which the current run (a series of callbacks and the promises that follow them)
   * must end, or undefined between runs.
   */
  private runEndsAt: number | undefined
  /** The start of the period that has not been added to `applicationMs` or `usedMs` yet. */
  private countedAt = 0
  /**
   * The time spent in this turn by the application's other work (`applicationMs`), and by callbacks
   * and their promises (`usedMs`).
   */
  private applicationMs = 0
  private usedMs = 0
  /** The time that the callbacks were allowed in the previous turn but did not use. */
  private carriedMs = 0
  private lastApplicationMs = 0
  private allRunsMs = 0
  private unsettled = 0

  constructor(clock: Clock, afterPromises: Runtime['afterPromises']) {
    this.clock = clock
    this.afterPromises = afterPromises
  }

  /** Whether a callback may run now. */
  get hasTime(): boolean {
    return this.isEarly && this.unsettled < BATCH
  }

  /** Whether this turn's slice has time left. Backlogs have priority over new callbacks. */
  get isEarly(): boolean {
    if (this.runEndsAt !== undefined) return this.clock.now() < this.runEndsAt
    return this.backlogs.size === 0 && this.beginRun()
  }

  /** The total time spent in callbacks since the process started. */
  get callbacksMs(): number {
    return this.allRunsMs + (this.runEndsAt === undefined ? 0 : this.clock.now() - this.countedAt)
  }

  /**
   * Called when a late timer shows that the thread was blocked. Our callbacks run only in turns
   * that we measure, so a block at any other time was the application's other work. The next slice
   * may then be as long as that block.
   */
  blocked(durationMs: number): void {
    if (this.turn !== 'idle') return
    this.openTurn(0)
    this.applicationMs = durationMs
  }

  /**
   * Counts a callback whose work continues in a microtask, for example because it returned a
   * promise. We cannot stop that work when the time is up, so we start at most `BATCH` such
   * callbacks at a time.
   */
  countAsync(): void {
    this.unsettled++
  }

  /** Ends the current batch, so that pending promises run before the next callback. */
  endBatch(): void {
    this.unsettled = BATCH
  }

  schedule(backlog: Backlog): void {
    if (backlog.isScheduled) return
    backlog.isScheduled = true
    this.backlogs.push(backlog)
    if (this.turn === 'idle') this.openTurn(0)
  }

  /**
   * Calls `task` at once if there is time, and otherwise queues it. Either way, it runs in the
   * caller's async context.
   */
  call<Result>(task: () => Result): Result | Promise<Result> {
    if (this.calls.mayRun) {
      this.countAsync()
      return task()
    }
    const inContext = attached(task)
    return new Promise((resolve) =>
      this.calls.add(() => resolve(new Promise((settle) => settle(inContext())))),
    )
  }

  private openTurn(carriedMs: number): void {
    this.turn = 'open'
    this.carriedMs = carriedMs
    this.lastApplicationMs = this.applicationMs
    this.applicationMs = 0
    this.usedMs = 0
    this.countedAt = this.clock.now()
    this.clock.defer(this.endTurn)
  }

  private readonly endTurn = (): void => {
    this.turn = 'ending'
    // Some runtimes call this deferred task while promise continuations of earlier callbacks are
    // still pending. Their time belongs to this turn, so `endRun` calls `closeTurn` once they have
    // run.
    if (this.runEndsAt !== undefined) return
    if (this.backlogs.size > 0 && this.beginRun()) this.runBatch()
    else this.closeTurn()
  }

  private closeTurn(): void {
    this.countApplication()
    const { applicationMs, carriedMs, usedMs } = this
    // After a slow turn, keep measuring time for one more turn. Slow callbacks delay the timer that
    // measures event loop lag, and that timer then calls `blocked`. In the `idle` state, `blocked`
    // would count the callbacks' time as the application's other work.
    if (this.backlogs.size === 0 && applicationMs + usedMs <= SLICE_MS) this.turn = 'idle'
    else this.openTurn(Math.max(0, Math.min(applicationMs, carriedMs + applicationMs - usedMs)))
  }

  private countApplication(): void {
    const now = this.clock.now()
    this.applicationMs += now - this.countedAt
    this.countedAt = now
  }

  /** Starts a run of callbacks. Returns false if the slice is used up. */
  private beginRun(): boolean {
    if (this.turn === 'idle') this.openTurn(0)
    else this.countApplication()
    let leftMs = SLICE_MS - this.usedMs
    const earnedMs = Math.min(this.carriedMs + this.applicationMs, LONGEST_SLICE_MS)
    if (earnedMs > SLICE_MS) {
      const turnMs = Math.max(this.applicationMs, this.lastApplicationMs) + this.usedMs
      const spareMs = this.limit?.spareMs(turnMs) ?? earnedMs
      leftMs = Math.max(leftMs, Math.min(earnedMs - this.usedMs, spareMs))
    }
    if (leftMs <= 0) return false
    this.runEndsAt = this.countedAt + leftMs
    this.unsettled = 0
    this.afterPromises(this.continueRun)
    return true
  }

  private readonly continueRun = (): void => {
    if (this.backlogs.size === 0 || !this.isEarly) {
      this.endRun()
      return
    }
    this.unsettled = 0
    this.afterPromises(this.continueRun)
    // Leave the current async context. It may belong to one of the application's requests, which
    // has nothing to do with the queued callbacks.
    detached(() => this.runBatch())
  }

  private runBatch(): void {
    const { backlogs } = this
    while (backlogs.size > 0 && this.hasTime) {
      const backlog = backlogs.shift()
      if (backlog?.step() === true) backlogs.push(backlog)
      else if (backlog !== undefined) backlog.isScheduled = false
    }
  }

  private endRun(): void {
    const runMs = this.clock.now() - this.countedAt
    this.runEndsAt = undefined
    this.countedAt += runMs
    this.usedMs += runMs
    this.allRunsMs += runMs
    if (this.turn === 'ending') this.closeTurn()
    if (runMs > LONG_RUN_MS) detached(() => this.limit?.renewIfDue())
  }
}

/**
 * A queue of tasks that run in order, within time slices. Each task counts as an async callback,
 * and must not throw.
 */
export class TaskQueue implements Backlog {
  isScheduled = false
  private readonly slices: Slices
  private readonly tasks = new Queue<() => void>()

  constructor(slices: Slices) {
    this.slices = slices
  }

  /** Whether `run` would execute a task immediately. */
  get mayRun(): boolean {
    return this.tasks.size === 0 && this.slices.hasTime
  }

  /** Runs the task now if the slice has time and no other task is waiting. Otherwise queues it. */
  run(task: () => void): void {
    if (!this.mayRun) {
      this.add(task)
      return
    }
    this.slices.countAsync()
    task()
  }

  /** Queues the task, which runs later in this slice or in a following one. */
  add(task: () => void): Place<() => void> {
    this.slices.schedule(this)
    return this.tasks.push(task)
  }

  /** Cancels a queued task. Returns false if it has already run. */
  remove(place: Place<() => void>): boolean {
    return this.tasks.remove(place)
  }

  step(): boolean {
    this.slices.countAsync()
    this.tasks.shift()?.()
    return this.tasks.size > 0
  }
}
