/** The process that is looking for the others. */
export interface DiscoveryContext {
  readonly name: string
  /** Where others reach its gossip port. Both can change between two lookups. */
  readonly host: string
  readonly port: number
  /** Aborts when the answer is no longer needed. */
  readonly signal: AbortSignal
  /**
   * @internal Names addresses at which a process is unlikely. They are tried too, but not waited for
   * long, and their silence is no sign of trouble.
   */
  readonly suggest?: ((addresses: readonly string[]) => void) | undefined
}

/** `host`, `host:port`, a DNS name, or a member. */
export type JoinAddress = string | { readonly host: string; readonly port: number }

/** An application's own way to list its processes, including this one. See `Discovery.lookup`. */
export type Lookup = (
  context: DiscoveryContext,
) => readonly JoinAddress[] | Promise<readonly JoinAddress[]>

/** A source of the addresses of the other processes. It is asked for as long as the process runs. */
export interface Discovery {
  /** Names the source in log messages. */
  readonly description: string
  /** Says why this source is known to miss processes. It is logged, and shown by `health()`. */
  readonly warning?: string | undefined
  /**
   * Returns all current addresses (`host`, `host:port` or DNS names), which replace those of the
   * previous lookup. An empty list means that nobody is there; a rejection means that there was no
   * answer. A source that keeps a registry first registers this process, and lists it too.
   *
   * It is called about once a second while the process is joining, and every five seconds later.
   * A leaving process that looks for a successor also calls it once a second, for up to 7 s.
   */
  lookup(context: DiscoveryContext): Promise<readonly string[]>
  /** Removes this process from the registry when it leaves. */
  withdraw?(): void | Promise<void>
}
