import type { HealthReason } from './health.ts'

/**
 * Which of an adapter's clients to disconnect. `polling` selects only the clients that keep opening
 * new connections, as HTTP long polling does. They are disconnected first, because they cannot open
 * another connection once the servers have stopped listening.
 */
export type Clients = 'polling' | 'all'

/**
 * The lifecycle hooks of a feature, roughly in the order in which the node calls them. Every hook
 * is optional. `lifecycle/phases.ts` has the exact order for a shutdown.
 */
export interface Feature {
  /**
   * Called when the gossip member is open and discovery is about to begin. An agent's node never
   * calls this hook.
   */
  start?(): void | Promise<void>
  /** Returns the feature's current problems, for `health()`. */
  reasons?(): readonly HealthReason[]
  /**
   * Moves anything that clients are routed to, such as live objects, to other processes. It is
   * called after a shutdown signal while the servers still listen, but only if hearsay itself is
   * going to exit the process.
   * @param startsAt the time at which the shutdown delay ends. Running work gets a limited time to
   * finish, which is measured from then.
   */
  vacate?(startsAt: number, deadline: number): Promise<unknown>
  /**
   * Winds down the application's work while the process still owns its keys. The node waits for
   * this hook for at most the shutdown's `graceMs`. `drain`, `findSuccessor` and `handOver` are
   * called again if new work or state may have appeared since (see `lifecycle/phases.ts`).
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
   * Asks an adapter to disconnect its framework's clients, so that they reconnect to another
   * process. Resolves with whether it disconnected any.
   *
   * The node calls it with `polling` before the servers stop listening, and with `all` once running
   * work is done. Disconnecting may change state, so the node repeats the handover if the call with
   * `all` resolves with true.
   */
  disconnect?(clients: Clients): Promise<boolean>
  /** Starts no more of the application's handlers, and waits for those that have begun. */
  finishHandlers?(deadline: number): Promise<unknown>
  /**
   * Called before the process leaves the cluster or exits, after all handovers and the last jobs
   * (see `lifecycle/running-work.ts`). The feature waits for what it still has in progress.
   */
  completeWork?(deadline: number): unknown
  /**
   * Describes the shared state that will be lost because no remaining process has a copy. The node
   * logs the description as a warning. It calls this hook at the end of a shutdown that a signal
   * started, unless the process seems to run on a developer's machine.
   */
  lastCopy?(): string | undefined
  /**
   * Called just before the links close. The feature rejects further calls and cancels its timers.
   */
  stop?(): void | Promise<void>
  /**
   * Called when the process exits without `stop`, so only synchronous work has any effect. Returns
   * a description of any state that could not be handed over, such as "12 counts", for a warning.
   */
  exit?(): string | undefined
}
