import type { HealthReason } from './health.ts'

/** `polling`: only those that need new connections, since the servers are about to stop listening. */
export type Clients = 'polling' | 'all'

/** The life cycle of a feature, in the order in which the node calls it. Every hook is optional. */
export interface Feature {
  /** The member is open, and the search for the others is about to begin. Agents skip this. */
  start?(): void | Promise<void>
  /** What is wrong at the moment, for `health()`. */
  reasons?(): readonly HealthReason[]
  /**
   * At a signal, while the servers still listen. What clients are routed to moves elsewhere.
   * @param startsAt the end of the delay, from which running work has its time
   */
  vacate?(startsAt: number, deadline: number): Promise<unknown>
  /**
   * The feature winds down the application's work, while the process still owns its keys. The node
   * waits for that only during the grace period. This hook and the next two run again if there may
   * be new work or state, as `lifecycle/phases.ts` shows.
   */
  drain?(deadline: number): Promise<unknown>
  /** Before the hand-over. If no other process is present, this is the last chance to find one. */
  findSuccessor?(deadline: number): Promise<unknown>
  /** The others now know that this process owns nothing. Calls get `graceMs`, the rest `deadline`. */
  handOver?(deadline: number, graceMs: number): Promise<unknown>
  /**
   * The process is about to end, and its running work is done. An adapter disconnects its host's
   * clients so that they reconnect elsewhere. If it resolves with true, the node hands over again.
   */
  disconnect?(clients: Clients): Promise<boolean>
  /** At `leave()`, after all hand-overs. The feature refuses new work, and waits for what has begun. */
  completeWork?(deadline: number): unknown
  /** The process is about to end. Returns the shared state that no process that stays has. */
  lastCopy?(): string | undefined
  /** The links close next. The feature refuses further calls and cancels its timers. */
  stop?(): void | Promise<void>
  /**
   * The process exits without `stop`, so only synchronous work has an effect. Returns what is lost
   * with it although others would need it, as in "12 counts".
   */
  exit?(): string | undefined
}
