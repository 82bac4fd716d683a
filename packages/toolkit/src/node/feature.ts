import type { HealthReason } from './health.ts'

/** The life cycle of a feature, in the order in which the node calls it. Every hook is optional. */
export interface Feature {
  /** The member is open, and the search for the others is about to begin. Agents skip this. */
  start?(): void | Promise<void>
  /** Whether the feature has the state of the others. The node is `joining` until all have. */
  isSynced?(): boolean
  /** What is wrong at the moment, for `health()`. */
  reasons?(): readonly HealthReason[]
  /**
   * The process is leaving, and still owns its keys. The application's own work gets `graceMs`. A
   * transfer of state may go on while it makes progress, until `deadline` on the node's clock.
   * It is called at SIGTERM, and again at `leave()`.
   */
  drain?(graceMs: number, deadline: number): Promise<unknown>
  /** Like `drain`, but the others have been told that this process no longer owns anything. */
  handOver?(graceMs: number, deadline: number): Promise<unknown>
  /** At `leave()`, after all hand-overs. The feature refuses new work, and waits for what has begun. */
  completeWork?(deadline: number): unknown
  /** The links close next. The feature refuses further calls and cancels its timers. */
  stop?(): void | Promise<void>
  /** The process exits within this turn, so only synchronous work has an effect. */
  flush?(): void
  /** The process exits now. Names what only it has and others would need, as in "12 counts". */
  losses?(): readonly string[]
}
