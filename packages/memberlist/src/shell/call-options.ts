/** The options of a call whose only option is an abort signal. */
export interface AbortOptions {
  /** Cancels the call when it fires. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** The options of `leave`, `flush` and `updateMeta`, which wait until gossip has been sent. */
export interface TellOptions extends AbortOptions {
  /** The longest wait, in milliseconds. Default: 5,000, or 10,000 for `updateMeta`. */
  readonly timeoutMs?: number | undefined
}

/** The options of `broadcast`. */
export interface BroadcastOptions {
  /** The message replaces a queued broadcast with the same name. Default: it replaces none. */
  readonly name?: string | undefined
}
