import { AsyncLocalStorage } from 'node:async_hooks'

/** The application code that has made a call, if a stopping process knows that code. */
export interface Caller {
  readonly isRunning: boolean
}

/** The work under one lock, or one stream from its `start` to its last chunk. */
export interface Job {
  /** False once the application's code has ended, although its lock may not be released yet. */
  isRunning: boolean
}

/**
 * - `serving`: no shutdown has begun.
 * - `stopping`: every job is still admitted, because a request or a hook may need it.
 * - `finishing`: a job is admitted only if a running job needs it.
 * - `finished`: no job is admitted.
 */
type State = 'serving' | 'stopping' | 'finishing' | 'finished'

const callers = new AsyncLocalStorage<Caller>()

/**
 * Tracks the jobs that a shutdown lets finish. A busy process is never idle, so the shutdown waits
 * twice: first for the jobs that were running when it began, and at its end for those that have
 * begun since. During the second wait, only the running jobs may begin further jobs.
 *
 * Recognizing the calls of a job needs `AsyncLocalStorage`, which slows down every promise before
 * Node 24. So only jobs that begin during a shutdown use it. The others end in the first wait.
 */
export class RunningWork {
  /** True if the process will exit without leaving, so that the application expects no refusal. */
  exitsUnannounced = false
  /** Called when `admits` may have become false for a caller. */
  onRestricted: (() => void) | undefined
  private state: State = 'serving'
  private readonly jobs = new Set<Job>()
  /** The jobs that were running at the latest `mark`, and have not ended. */
  private earlier = new Set<Job>()
  /**
   * Stands for all request handlers. A job may be waiting for a handler, so handlers are admitted
   * while an earlier job runs. After that, a stream of requests cannot prolong the shutdown.
   */
  private readonly handlers = { isRunning: false }
  private readonly ended: { notify(): void }

  constructor(ended: { notify(): void }) {
    this.ended = ended
  }

  get isStopping(): boolean {
    return this.state !== 'serving'
  }

  get hasEarlierJobs(): boolean {
    return this.earlier.size > 0
  }

  get hasJobs(): boolean {
    return this.jobs.size > 0
  }

  get caller(): Caller | undefined {
    return callers.getStore()
  }

  /** Whether this caller may begin a job now. */
  admits(caller: Caller | undefined): boolean {
    return this.state === 'finishing' ? caller?.isRunning === true : this.state !== 'finished'
  }

  /** Registers a job. The caller must `end` it. */
  begin(): Job {
    const job = { isRunning: true }
    this.jobs.add(job)
    return job
  }

  /** Runs the application's code, so that its calls are known to come from `caller`. */
  run<Result>(caller: Caller, code: () => Result): Result {
    return this.isStopping ? callers.run(caller, code) : code()
  }

  runHandler<Result>(code: () => Result): Result {
    return this.run(this.handlers, code)
  }

  end(job: Job): void {
    job.isRunning = false
    this.jobs.delete(job)
    this.earlier.delete(job)
    this.handlers.isRunning = this.hasEarlierJobs
    if (this.state === 'finishing') this.onRestricted?.()
    this.ended.notify()
  }

  /** Makes the jobs that are running now the earlier jobs, for which a handover waits. */
  mark(): void {
    if (this.state === 'serving') this.state = 'stopping'
    this.earlier = new Set(this.jobs)
    this.handlers.isRunning = this.hasEarlierJobs
  }

  restrict(state: 'finishing' | 'finished'): void {
    this.mark()
    this.state = state
    this.onRestricted?.()
  }
}
