/** Describes the process that performs a lookup. */
export interface DiscoveryContext {
  readonly name: string
  /**
   * The address at which peers reach this process's gossip port. Host and port can change between
   * lookups.
   */
  readonly host: string
  readonly port: number
  /** Aborts when the answer is no longer needed. */
  readonly signal: AbortSignal
  /**
   * @internal Reports addresses where a process might be listening, but probably is not. They are
   * tried with a short timeout, and a missing reply is not treated as a problem.
   */
  readonly suggest?: ((addresses: readonly string[]) => void) | undefined
}

/** `host`, `host:port`, a DNS name, or a member. */
export type JoinAddress = string | { readonly host: string; readonly port: number }

/** An application's own way to list its processes, including this one. See `Discovery.lookup`. */
export type Lookup = (
  context: DiscoveryContext,
) => readonly JoinAddress[] | Promise<readonly JoinAddress[]>

/** A source of the other processes' addresses. It is polled for as long as the process runs. */
export interface Discovery {
  /** Names the source in log messages. */
  readonly description: string
  /** Says why this source is known to miss processes. It is logged, and shown by `health()`. */
  readonly warning?: string | undefined
  /**
   * Returns all current addresses (`host`, `host:port` or DNS names), which replace the result of
   * the previous lookup. An empty list means that there are no processes, and a rejection means
   * that the source did not answer. A source that keeps a registry first registers this process,
   * and includes it in the list.
   *
   * It is called about once a second while the process is joining, and every five seconds later.
   */
  lookup(context: DiscoveryContext): Promise<readonly string[]>
  /** Removes this process from the registry when it leaves. */
  withdraw?(): void | Promise<void>
}
