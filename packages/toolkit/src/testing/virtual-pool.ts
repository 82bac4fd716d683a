import { realTimers } from '@hearsay/memberlist/internal'

/** These limits match those of the connection pool for real databases. */
const CONNECTIONS = 4
const CALL_TIMEOUT_MS = 10_000
/** A statement whose caller has given up keeps its connection for this long at most. */
const CANCEL_MS = 2_000
/**
 * The last part of the call timeout runs as a second timer of this length. If the event loop was
 * blocked past the timeout, a reply that arrived meanwhile can then still be read.
 */
const GRACE_MS = 250

interface Timers {
  after(delayMs: number, task: () => void): unknown
}

interface Call {
  readonly isUrgent: boolean
  start(): void
}

/**
 * One process's connection pool for the test coordinator. Urgent calls go first, and one connection
 * is reserved for them.
 */
export class VirtualPool {
  private readonly timers: Timers
  private readonly urgent = new Set<Call>()
  private readonly ordinary = new Set<Call>()
  private readonly running = new Set<Call>()

  constructor(timers: Timers) {
    this.timers = timers
  }

  /**
   * Runs a call, and starts it synchronously if a connection is free. A call that is aborted or
   * times out while queued is never sent.
   */
  run<Result>(
    send: () => Promise<Result>,
    signal: AbortSignal | undefined,
    isUrgent: boolean,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      const queue = isUrgent ? this.urgent : this.ordinary
      const end = (): void => {
        signal?.removeEventListener('abort', giveUp)
        if (!this.running.delete(call)) return
        if (this.urgent.size > 0) this.dispatch()
        else realTimers.nextTick(() => this.dispatch())
      }
      const ifOpen = (task: () => unknown) => (): void => {
        if (queue.has(call) || this.running.has(call)) task()
      }
      const giveUp = (): void => {
        reject(new Error('The test coordinator gave no answer in time.'))
        if (this.running.has(call)) this.timers.after(CANCEL_MS, end)
        else queue.delete(call)
      }
      const call: Call = { isUrgent, start: () => void send().finally(end).then(resolve, reject) }
      if (signal?.aborted === true) return giveUp()
      signal?.addEventListener('abort', giveUp)
      const timeOut = (): unknown => this.timers.after(GRACE_MS, ifOpen(giveUp))
      this.timers.after(CALL_TIMEOUT_MS - GRACE_MS, ifOpen(timeOut))
      queue.add(call)
      this.dispatch()
    })
  }

  private dispatch(): void {
    const { urgent, ordinary, running } = this
    while (running.size < CONNECTIONS) {
      const hasRoom = [...running].filter(({ isUrgent }) => !isUrgent).length < CONNECTIONS - 1
      const queue = urgent.size > 0 || !hasRoom ? urgent : ordinary
      const { value: call } = queue.values().next()
      if (call === undefined) return
      queue.delete(call)
      running.add(call)
      call.start()
    }
  }
}
