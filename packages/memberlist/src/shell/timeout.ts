import type { CancelTimer, Clock } from '../clock.ts'
import { badSetting } from '../config.ts'
import { LONGEST_TIMEOUT_MS } from '../limits.ts'

/** @throws MemberlistError ERR_CONFIG */
export function checkTimeout(timeoutMs: number): void {
  if (Number.isInteger(timeoutMs) && timeoutMs >= 0 && timeoutMs <= LONGEST_TIMEOUT_MS) return
  throw badSetting('timeoutMs', timeoutMs, `a whole number from 0 to ${LONGEST_TIMEOUT_MS}`)
}

/** Returns true if the promise settled in time. */
export async function within(
  clock: Clock,
  promise: Promise<unknown>,
  timeoutMs: number,
): Promise<boolean> {
  let cancel: CancelTimer | undefined
  const timeout = new Promise<boolean>((resolve) => {
    cancel = clock.after(timeoutMs, () => resolve(false), true)
  })
  try {
    return await Promise.race([promise.then(() => true), timeout])
  } finally {
    cancel?.()
  }
}
