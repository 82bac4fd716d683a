const maxWaitMs = 15_000

/**
 * Returns the delay before a retry. It doubles with each attempt (counted from 0), up to 15 s. A
 * jitter of up to 20 % keeps pages that lost the same agent from reconnecting all at once.
 * @param random a number from 0 up to 1
 */
export function backoffMs(attempt: number, baseMs: number, random: number): number {
  const waitMs = Math.min(maxWaitMs, baseMs * 2 ** Math.min(attempt, 20))
  return Math.round(waitMs * (0.8 + 0.4 * random))
}
