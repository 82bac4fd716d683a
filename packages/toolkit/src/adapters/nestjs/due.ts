/** The part of Luxon's `DateTime` that we use. */
interface DateTime {
  toMillis(): number
  plus(ms: number): DateTime
}

/** The part of the cron package's `CronJob` that we use. */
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

/**
 * The scheduled times of a run and of the next one. They identify the run across processes, whose
 * timers fire at slightly different moments.
 */
export interface Due {
  readonly at: number
  readonly nextAt: number
}

/** We assume that no timer fires more than this late. */
const LATEST_MS = 86_400_000

/**
 * Assigns an interval's tick to a fixed period of the wall clock, because each process starts its
 * interval timer at a different time.
 */
export function dueOfInterval(intervalMs: number, now: number): Due {
  const periodMs = intervalMs >= 1 ? intervalMs : 1
  const at = Math.floor(now / periodMs) * periodMs
  return { at, nextAt: at + periodMs }
}

/**
 * Returns the job's most recent scheduled time up to `now`, or undefined if there is none. For a
 * recurring job, the search goes back only about a day and a half.
 */
export function dueOfCron(job: CronJob, now: number): Due | undefined {
  const { cronTime } = job
  if (cronTime.realDate) {
    const at = (cronTime.source as DateTime).toMillis()
    return at <= now ? { at, nextAt: at + LATEST_MS } : undefined
  }
  // This date carries the job's time zone or UTC offset.
  const zoned = job.nextDate()
  const after = (time: number): number =>
    cronTime.getNextDateFrom(zoned.plus(time - zoned.toMillis())).toMillis()
  // The cron package can only search forwards, so start further and further back.
  for (let backMs = 1_000; backMs < 2 * LATEST_MS; backMs *= 2) {
    let at = after(now - backMs)
    if (at > now) continue
    let nextAt = after(at)
    while (nextAt <= now && nextAt > at) [at, nextAt] = [nextAt, after(nextAt)]
    return { at, nextAt }
  }
  return undefined
}
