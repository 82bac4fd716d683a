import { type ReadonlySignal, signal } from '@preact/signals'

/** Returns the current time as a signal, which ticks only while a component uses it. */
function ticking(everyMs: number): ReadonlySignal<number> {
  let timer: ReturnType<typeof setInterval> | undefined
  return signal(Date.now(), {
    watched() {
      this.value = Date.now()
      timer = setInterval(() => {
        this.value = Date.now()
      }, everyMs)
    },
    unwatched() {
      clearInterval(timer)
    },
  })
}

/** A clock that ticks every second, for showing how long ago something happened. */
export const nowSeconds = ticking(1_000)
/** A finer clock, for countdowns. */
export const nowTenths = ticking(100)

/**
 * How many milliseconds the agent's clock is ahead of this browser's clock. A difference of up to
 * 1.5 s counts as 0. Updated whenever we read the full member list.
 */
export const clockAhead = signal(0)
