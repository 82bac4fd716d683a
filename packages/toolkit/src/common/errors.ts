/** All error codes of this package. A new code means a new minor release. */
export const errorCodes = [
  /** An option or an environment variable is wrong. Nothing was opened. */
  'ERR_CONFIG',
  /** A gossip key is not 16, 24 or 32 bytes long, or is not valid base64. Nothing was opened. */
  'ERR_KEY',
  /** The name of a topic, handler, map, … is empty, too long, or reserved. */
  'ERR_NAME',
  /** There is no way to find the other processes here. The message says what to set. */
  'ERR_DISCOVERY',
  /** Another running process already has this name. */
  'ERR_NAME_TAKEN',
  /** This process could not become a member. The message says why. */
  'ERR_START',
  /** The value cannot be sent, for example because it contains a function. Nothing was sent. */
  'ERR_DATA',
  /** The value is larger than allowed. Nothing was sent. */
  'ERR_TOO_LARGE',
  /** The operation timed out. */
  'ERR_TIMEOUT',
  /** The caller's AbortSignal aborted. */
  'ERR_ABORTED',
  /** No member has this name. Nothing ran. */
  'ERR_UNKNOWN_MEMBER',
  /** The target member left, failed or restarted. The handler may have run. */
  'ERR_MEMBER_GONE',
  /** The target member has no handler with that name. */
  'ERR_NO_HANDLER',
  /** The handler threw; `cause` has its `message` and `code`. */
  'ERR_HANDLER',
  /** Too many requests are in progress. Nothing ran. Try again later. */
  'ERR_OVERLOAD',
  /** This process already has a singleton of this name. */
  'ERR_SINGLETON',
  /** The lock's lease expired or passed to another process before the work ended. */
  'ERR_LEASE_LOST',
  /** The coordinator cannot be used. The message says why. */
  'ERR_COORDINATOR',
  /** This process has left the cluster. */
  'ERR_CLOSED',
] as const

export type ErrorCode = (typeof errorCodes)[number]

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Describes an error for a log, with its stack. */
export function detailOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}

/** The message says what happened, what state is left and what to do. Programs can use `code`. */
export class HearsayError extends Error {
  override readonly name = 'HearsayError'
  readonly code: ErrorCode
  /**
   * Set on errors from `ask`. It is false if the handler certainly did not run, so that a retry is
   * safe.
   */
  declare readonly mayHaveRun?: boolean

  /**
   * Makes `instanceof` also accept errors from another copy of this package, such as a bundled
   * copy.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: a subclass inherits this method
    const [isOwn, isBase] = [super[Symbol.hasInstance](value), this === HearsayError]
    return isOwn || (isBase && value instanceof Error && value.name === 'HearsayError')
  }

  constructor(code: ErrorCode, message: string, cause?: unknown, mayHaveRun?: boolean) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
    if (mayHaveRun !== undefined) this.mayHaveRun = mayHaveRun
  }
}
