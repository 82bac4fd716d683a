import type { HealthReason } from './health.ts'

/**
 * Which clients to disconnect. `polling` means only the clients that need new connections, because
 * the servers are about to stop listening.
 */
export type Clients = 'polling' | 'all'

/**
 * The lifecycle hooks of a feature, in the order in which the node calls them. Every hook is
 * optional.
 */
export interface Feature {
  /**
   * Called when the member is open and discovery is about to begin. Agents never call this hook.
   */
  start?(): void | Promise<void>
  /** Returns the feature's current problems, for `health()`. */
  reasons?(): readonly HealthReason[]
  /**
   * Called after a shutdown signal, while the servers still listen, but only if hearsay ends the
   * process itself. The feature moves anything that clients are routed to, such as objects, to
   * other processes.
   * @param startsAt the end of the shutdown delay, when the time limit for running work starts
   */
  vacate?(startsAt: number, deadline: number): Promise<unknown>
  /**
   * Winds down the application's work while the process still owns its keys. The node waits for
   * this only during the grace period. This hook and the next two are called again if there may be
   * new work or state (see `lifecycle/phases.ts`).
   */
  drain?(deadline: number): Promise<unknown>
  /**
   * Called before a leaving process hands over its state. If no other process is present, this is
   * the last chance to find one that can take the state.
   */
  findSuccessor?(deadline: number): Promise<unknown>
  /**
   * Hands over state, after the process has announced that it owns no keys. Running calls get
   * `graceMs` to finish, and transfers get until `deadline`.
   */
  handOver?(deadline: number, graceMs: number): Promise<unknown>
  /**
   * Called with `polling` before the servers stop listening, and with `all` when running work is
   * done and the process is about to end. An adapter disconnects its framework's clients, so that
   * they reconnect elsewhere. If the hook resolves with true for `all`, the node runs the handover
   * again.
   */
  disconnect?(clients: Clients): Promise<boolean>
  /**
   * Called by `leave()` after all handovers. The feature rejects new work, and waits for work in
   * progress.
   */
  completeWork?(deadline: number): unknown
  /**
   * Called when the process is about to end. Describes any shared state of which no remaining
   * process has a copy.
   */
  lastCopy?(): string | undefined
  /**
   * Called just before the links close. The feature rejects further calls and cancels its timers.
   */
  stop?(): void | Promise<void>
  /**
   * Called when the process exits without `stop`, so only synchronous work has any effect.
   * Describes any state that other processes need and that is lost, such as "12 counts".
   */
  exit?(): string | undefined
}
