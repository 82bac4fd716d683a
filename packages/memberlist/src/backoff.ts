/** Gives the pause after an attempt, counted from 0. The caller adds jitter if it needs any. */
export type Backoff = (attempt: number) => number

/** Pauses that double with each attempt, up to the longest. */
export function backoff(firstMs: number, longestMs: number): Backoff {
  return (attempt) => Math.min(firstMs * 2 ** attempt, longestMs)
}
