/** Returns the delay after an attempt, counted from 0. The caller adds jitter if it needs any. */
export type Backoff = (attempt: number) => number

/** Exponential backoff: the delay doubles with each attempt, up to `longestMs`. */
export function backoff(firstMs: number, longestMs: number): Backoff {
  return (attempt) => Math.min(firstMs * 2 ** attempt, longestMs)
}
