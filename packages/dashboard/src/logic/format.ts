// Formats numbers and times for display. English and Chinese differ only in dates.
import { threeDigits } from '@hearsay/input/duration'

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
