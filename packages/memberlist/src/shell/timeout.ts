import { badSetting } from '../config.ts'
import { LONGEST_TIMEOUT_MS } from '../limits.ts'

/** @throws MemberlistError ERR_CONFIG */
export function checkTimeout(timeoutMs: number): void {
  if (Number.isInteger(timeoutMs) && timeoutMs >= 0 && timeoutMs <= LONGEST_TIMEOUT_MS) return
  throw badSetting('timeoutMs', timeoutMs, `a whole number from 0 to ${LONGEST_TIMEOUT_MS}`)
}
