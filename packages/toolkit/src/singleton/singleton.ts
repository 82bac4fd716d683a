import { within } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'
import { watchedSignal } from './signal.ts'

/** Does the work until the signal aborts. */
export type Run = (context: { readonly signal: AbortSignal }) => unknown

/** What a process says about its part. `ends`: its run should have stopped, but still goes on. */
export type Part = 'waits' | 'runs' | 'ends'

export interface Said {
  readonly name: string
  readonly value: unknown
  readonly isStaying: boolean
}

export interface SingletonCluster {
  readonly clock: Clock
  /** What all processes say, in the order of joining. */
  said(): readonly Said[]
  say(part: Part | undefined): void
  readonly self: string
  /** This process may run something. */
  readonly isAble: boolean
  /** Lets only one process start, if several ask at about the same time. */
  mayStart(withinMs: number): Promise<boolean>
  /** This process hung for longer than the others wait. */
  stoodStill(): boolean
  failed(error: unknown, againMs: number): void
}

/** Until all know who started. */
const STARTING_MS = 1_000
/** How long to wait for a run that should have stopped. */
const ENDING_MS = 10_000
const FIRST_PAUSE_MS = 1_000
const LONGEST_PAUSE_MS = 30_000

/**
 * The part of one process in something that runs at exactly one of them. It stays where it is. When
 * that process leaves, fails or hangs, the one that joined last takes over, so a rolling deploy
 * moves it once.
 */
export class Singleton {
  /** Resolves when it has been stopped and its run has ended. */
  readonly ended: Promise<void>
  isStopped = false
  private readonly cluster: SingletonCluster
  private readonly run: Run
  private end: () => void = () => undefined
  private part: Part = 'waits'
  private controller = new AbortController()
  private isStarting = false
  private endingSince: number | undefined
  /** After it hung, this process first has to hear what happened. */
  private notBefore = 0
  private timer: (() => void) | undefined

  constructor(cluster: SingletonCluster, run: Run) {
    this.cluster = cluster
    this.run = run
    this.ended = new Promise((resolve) => (this.end = resolve))
    cluster.say('waits')
  }

  stop(): void {
    this.isStopped = true
    this.timer?.()
    if (this.part === 'waits') this.finish()
    else this.abort()
  }

  /** Called on any change: this process may have to start or to stop. */
  look(): void {
    if (this.cluster.stoodStill()) this.notBefore = this.cluster.clock.now() + STARTING_MS
    if (this.part !== 'waits') {
      if (!this.mayGoOn()) this.abort()
    } else if (!this.isStarting && this.isFree() && this.isLast()) void this.start()
  }

  private mayGoOn(): boolean {
    const { cluster } = this
    const said = cluster.said()
    const later = said.slice(said.findIndex(({ name }) => name === cluster.self) + 1)
    // After a partition, two may be running. The process that joined last goes on.
    const isOther = later.some(({ value, isStaying }) => value === 'runs' && isStaying)
    return cluster.isAble && !cluster.stoodStill() && !isOther
  }

  /** Nobody runs it, and this process may. */
  private isFree(): boolean {
    const { cluster } = this
    if (this.isStopped || !cluster.isAble) return false
    const now = this.cluster.clock.now()
    if (now < this.notBefore) return this.lookAfter(this.notBefore - now)
    const busy = cluster
      .said()
      .filter(({ name, value }) => name !== cluster.self && value !== 'waits')
    const isHeld = busy.some(({ value, isStaying }) => value === 'runs' && isStaying)
    if (isHeld || busy.length === 0) this.endingSince = undefined
    else {
      this.endingSince ??= now
      const leftMs = this.endingSince + ENDING_MS - now
      if (leftMs > 0) return this.lookAfter(leftMs)
    }
    return !isHeld
  }

  private isLast(): boolean {
    const staying = this.cluster.said().filter(({ isStaying }) => isStaying)
    return staying.at(-1)?.name === this.cluster.self
  }

  private lookAfter(ms: number): false {
    this.timer?.()
    this.timer = this.cluster.clock.after(ms, () => this.look())
    return false
  }

  private async start(): Promise<void> {
    this.isStarting = true
    const mayStart = await this.cluster.mayStart(STARTING_MS)
    this.isStarting = false
    if (mayStart && this.isFree()) await this.work()
    else if (!this.isStopped) this.lookAfter(STARTING_MS)
  }

  private async work(): Promise<void> {
    this.take('runs')
    this.controller = new AbortController()
    const lookAtOnce = (): void => {
      if (this.cluster.stoodStill()) this.look()
    }
    await this.runUntilAborted(watchedSignal(this.controller, lookAtOnce))
    this.take('waits')
    if (this.isStopped) this.finish()
    else this.look()
  }

  /** It is done when it returns, but this process keeps it. */
  private async runUntilAborted(signal: AbortSignal): Promise<void> {
    const aborted = new Promise((resolve) => {
      signal.addEventListener('abort', resolve)
    })
    let pauseMs = FIRST_PAUSE_MS
    while (!signal.aborted) {
      const startedAt = this.cluster.clock.now()
      try {
        await this.run({ signal })
        await aborted
      } catch (error) {
        if (signal.aborted) return
        if (this.cluster.clock.now() - startedAt > LONGEST_PAUSE_MS) pauseMs = FIRST_PAUSE_MS
        this.cluster.failed(error, pauseMs)
        await within(this.cluster.clock, pauseMs, aborted)
        pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)
      }
    }
  }

  private abort(): void {
    if (this.part !== 'runs') return
    this.take('ends')
    this.controller.abort()
  }

  private take(part: Part): void {
    this.part = part
    this.cluster.say(part)
  }

  private finish(): void {
    this.cluster.say(undefined)
    this.end()
  }
}
