const INTERVAL_MS = 60_000
const LINES_PER_INTERVAL = 10

/**
 * Rate-limits a kind of log line that clients can trigger as often as they like. After
 * `LINES_PER_INTERVAL` lines in a minute, further lines are only counted. The last of them is
 * written with that count when the minute ends.
 */
export function rateLimited(write: (text: string) => void): (text: string) => void {
  let count = 0
  let last = ''
  const endInterval = (): void => {
    const omitted = count - LINES_PER_INTERVAL
    count = 0
    if (omitted > 0) write(`${last} (The last of ${omitted} more such lines in one minute.)`)
  }
  return (text) => {
    if (count === 0) setTimeout(endInterval, INTERVAL_MS).unref()
    last = text
    if (++count <= LINES_PER_INTERVAL) write(text)
  }
}
