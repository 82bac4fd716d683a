import type { CancelTimer, Clock } from '../../clock.ts'
import { limits } from '../../limits.ts'

/**
 * If no join attempt ends for this long, the running attempts are probably stuck on silent
 * addresses.
 */
export const STALL_MS = 250

type Limiter = <Result>(attempt: () => Promise<Result>) => Promise<Result>

/**
 * Returns a limiter that runs `limits.joinConcurrency` attempts at a time. A silent address
 * occupies its slot until it times out, so the limit doubles whenever no attempt ends for
 * `STALL_MS`, up to `limits.joinAttempts`.
 */
export function widening(clock: Clock): Limiter {
  const starts: (() => void)[] = []
  let concurrency: number = limits.joinConcurrency
  let started = 0
  let ended = 0
  let cancelStall: CancelTimer | undefined
  const widen = (): void => {
    concurrency = Math.min(2 * concurrency, limits.joinAttempts)
    startMore()
  }
  const startMore = (): void => {
    cancelStall?.()
    while (started < starts.length && started - ended < concurrency) starts[started++]()
    if (started < starts.length && concurrency < limits.joinAttempts) {
      cancelStall = clock.after(STALL_MS, widen)
    }
  }
  const end = (): void => {
    ended++
    startMore()
  }
  return (attempt) =>
    new Promise((resolve, reject) => {
      starts.push(() => void attempt().then(resolve, reject).then(end))
      startMore()
    })
}
