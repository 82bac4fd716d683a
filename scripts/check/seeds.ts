// The seeds of the long searches. A failure prints how to replay its seed.

const DAY_MS = 86_400_000
/** Every run but the nightly one repeats the seeds of this day, counted from 1970. */
const FIXED_DAY = 20_820

/** Each night gets `perDay` seeds that no earlier night had. A release depends only on its commit. */
export function firstSeed(perDay = 1_000): number {
  const day = process.env.CHECK_NIGHTLY === '1' ? Math.floor(Date.now() / DAY_MS) : FIXED_DAY
  return perDay * day + 1
}
