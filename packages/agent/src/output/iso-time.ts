const dayMs = 86_400_000
const [zero, colon, dot, utc] = [0x30, 0x3a, 0x2e, 0x5a]
let latest = { day: Number.NaN, date: '' }

/**
 * Returns the same as `new Date(ms).toISOString()`, but is much faster for consecutive times on the
 * same day.
 */
export function isoTime(ms: number): string {
  const day = Math.floor(ms / dayMs)
  if (day !== latest.day) {
    latest = { day, date: new Date(ms).toISOString().slice(0, -'00:00:00.000Z'.length) }
  }
  const time = ms - day * dayMs
  const digit = (unitMs: number, base = 10) => zero + (((time / unitMs) | 0) % base)
  // biome-ignore format: one line for each part of the time
  return latest.date + String.fromCharCode(
    digit(36_000_000), digit(3_600_000), colon,
    digit(600_000, 6), digit(60_000), colon,
    digit(10_000, 6), digit(1_000), dot,
    digit(100), digit(10), digit(1), utc,
  )
}
