const maxWaitMs = 15_000

/**
 * Returns the delay before a retry. It doubles with each attempt (counted from 0), up to 15 s. A
 * jitter of up to 20 % in either direction is then applied, so that pages that lost the same agent
 * do not reconnect all at once.
 * @param random a number from 0 up to 1
 */
export function backoffMs(attempt: number, baseMs: number, random: number): number {
  const waitMs = Math.min(maxWaitMs, baseMs * 2 ** Math.min(attempt, 20))
  return Math.round(waitMs * (0.8 + 0.4 * random))
}
