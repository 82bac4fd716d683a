import type { CancelTimer, Clock } from '../runtime/runtime.ts'

/**
 * Periodic tasks can share a timer that fires at multiples of this interval. An idle process then
 * wakes only once for all of them.
 */
export const TICK_MS = 250

interface Tick {
  readonly tasks: Set<{ readonly run: () => void }>
  readonly cancel: CancelTimer
}

const ticksByClock = new WeakMap<Clock, Map<number, Tick>>()

/**
 * Runs the task at the tick that is nearest to `delayMs` from now. A delay below `TICK_MS` counts
 * as `TICK_MS`. All tasks of one tick share a timer.
 */
export function afterAbout(clock: Clock, delayMs: number, run: () => void): CancelTimer {
  const ticks = ticksByClock.getOrInsertComputed(clock, () => new Map())
  const now = clock.now()
  const number = Math.round((now + Math.max(delayMs, TICK_MS)) / TICK_MS)
  const tick: Tick = ticks.getOrInsertComputed(number, () => ({
    tasks: new Set(),
    cancel: clock.after(number * TICK_MS - now, () => {
      ticks.delete(number)
      for (const each of tick.tasks) each.run()
    }),
  }))
  const task = { run }
  tick.tasks.add(task)
  return () => {
    tick.tasks.delete(task)
    if (tick.tasks.size > 0 || ticks.get(number) !== tick) return
    ticks.delete(number)
    tick.cancel()
  }
}

/**
 * Returns a function that starts running the task at the given interval. The repetition stops when
 * `isNeeded` returns false.
 */
export function repeatWhile(
  clock: Clock,
  intervalMs: number,
  isNeeded: () => boolean,
  task: () => void,
): () => void {
  let hasTimer = false
  const start = (): void => {
    if (hasTimer || !isNeeded()) return
    hasTimer = true
    afterAbout(clock, intervalMs, () => {
      hasTimer = false
      task()
      start()
    })
  }
  return start
}
