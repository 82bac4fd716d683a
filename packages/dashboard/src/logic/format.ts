/**
 * Formats numbers and times for display. English and Chinese use the same digits and units, except
 * in time spans and dates.
 */

const byteUnits = ['B', 'kB', 'MB', 'GB', 'TB']

/** Formats a size in bytes with a decimal unit and about three digits, as in `1.23 MB`. */
export function formatBytes(bytes: number): string {
  let value = bytes
  let unit = 0
  while (value >= 999.5 && unit < byteUnits.length - 1) {
    value /= 1_000
    unit++
  }
  return `${unit === 0 ? Math.round(value) : threeDigits(value)} ${byteUnits[unit]}`
}

/**
 * Formats a number with about three digits: 0.12, 1.23, 12.3, 123, 1234. An integer gets no
 * decimals.
 */
export function threeDigits(value: number): string {
  const size = Math.abs(value)
  const digits = size >= 100 || Number.isInteger(value) ? 0 : size >= 10 ? 1 : 2
  return value.toFixed(digits)
}

export function formatMs(ms: number): string {
  if (ms < 0.01 && ms > 0) return '<0.01 ms'
  return ms < 1_000 ? `${threeDigits(ms)} ms` : `${threeDigits(ms / 1_000)} s`
}

/** The words for days, hours, minutes and seconds. */
export type SpanUnits = readonly [string, string, string, string]

/** A time span in its two largest units: 4 s, 3 min 20 s, 5 h 2 min, 6 d 3 h. */
export function formatSpan(ms: number, [day, hour, minute, second]: SpanUnits): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000))
  if (seconds < 60) return `${seconds} ${second}`
  const parts: [number, string][] = [
    [Math.floor(seconds / 86_400), day],
    [Math.floor(seconds / 3_600) % 24, hour],
    [Math.floor(seconds / 60) % 60, minute],
    [seconds % 60, second],
  ]
  const first = parts.findIndex(([amount]) => amount > 0)
  return parts
    .slice(first, first + 2)
    .filter(([amount], index) => index === 0 || amount > 0)
    .map(([amount, unit]) => `${amount} ${unit}`)
    .join(' ')
}

/** Formats the remaining time in seconds with one decimal, never below 0. */
export function formatCountdown(ms: number): string {
  return `${(Math.max(0, ms) / 1_000).toFixed(1)} s`
}

/** Formats a time of day in the user's time zone, optionally with milliseconds. */
export function formatTime(time: string | number, withMs = false): string {
  const date = new Date(time)
  if (Number.isNaN(date.getTime())) return String(time)
  const two = (value: number): string => String(value).padStart(2, '0')
  const clock = [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':')
  return withMs ? `${clock}.${String(date.getMilliseconds()).padStart(3, '0')}` : clock
}

/**
 * Formats a time, with the date if it is not today: Dec 23 23:50:04. Milliseconds are shown only
 * for today.
 */
export function formatMoment(time: string | number, language: string, withMs: boolean): string {
  const date = new Date(time)
  const isToday = date.toDateString() === new Date().toDateString()
  if (isToday || Number.isNaN(date.getTime())) return formatTime(time, withMs)
  const day = date.toLocaleDateString(language, { month: 'short', day: 'numeric' })
  return `${day} ${formatTime(time)}`
}

export function formatAddress(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
