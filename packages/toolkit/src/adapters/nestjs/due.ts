/** What is used of Luxon's `DateTime`. */
interface DateTime {
  toMillis(): number
  plus(ms: number): DateTime
}

/** What is used of the `CronJob` of the package cron. */
export interface CronJob {
  readonly context: unknown
  readonly cronTime: {
    readonly realDate: boolean
    readonly source: unknown
    getNextDateFrom(start: DateTime): DateTime
  }
  nextDate(): DateTime
  lastDate(): Date | null
}

/** A scheduled run, on which all processes agree however late they woke up. */
export interface Due {
  readonly at: number
  readonly nextAt: number
}

/** No timer is expected to be later than this. */
const LATEST_MS = 86_400_000

/** Timers of intervals start with their process, so each is assigned to a period of the clock. */
export function dueOfInterval(intervalMs: number, now: number): Due {
  const periodMs = intervalMs >= 1 ? intervalMs : 1
  const at = Math.floor(now / periodMs) * periodMs
  return { at, nextAt: at + periodMs }
}

/** The last time up to `now` that the schedule names. Undefined if there was none for a day. */
export function dueOfCron(job: CronJob, now: number): Due | undefined {
  const { cronTime } = job
  if (cronTime.realDate) {
    const at = (cronTime.source as DateTime).toMillis()
    return at <= now ? { at, nextAt: at + LATEST_MS } : undefined
  }
  // It has the job's time zone or offset.
  const zoned = job.nextDate()
  const after = (time: number): number =>
    cronTime.getNextDateFrom(zoned.plus(time - zoned.toMillis())).toMillis()
  // The package can only search forwards.
  for (let backMs = 1_000; backMs < 2 * LATEST_MS; backMs *= 2) {
    let at = after(now - backMs)
    if (at > now) continue
    let nextAt = after(at)
    while (nextAt <= now && nextAt > at) [at, nextAt] = [nextAt, after(nextAt)]
    return { at, nextAt }
  }
  return undefined
}
