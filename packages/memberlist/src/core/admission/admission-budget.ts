/**
 * The initial budget: how many new members are admitted without a liveness check (a ping) before we
 * check any. The budget is reset to this number `LASTS_MS` after the last check or reset.
 */
const FIRST = 16
/**
 * The factor by which the budget for unchecked admissions grows. Each time a recently started
 * member passes its liveness check (a ping), the budget is multiplied and refilled. The initial 16
 * thus becomes 128, then 1,024, and so on. After a failed check, the growth restarts from 1.
 */
const GROWTH = 8
const LASTS_MS = 30_000

/**
 * Limits how many new members are admitted without a liveness check. If a thousand members start at
 * once, they cannot ping each other a million times. So the first few are admitted unchecked, then
 * a few are checked, and each successful check multiplies the budget. A single failed check empties
 * the budget for a while. An attacker who invents members therefore gets only a few of them
 * admitted, and real members are still admitted one by one.
 */
export class AdmissionBudget {
  private granted = FIRST
  private left = FIRST
  private endsAt = Number.NEGATIVE_INFINITY

  isSuspended(now: number): boolean {
    return this.granted === 0 && now < this.endsAt
  }

  spend(now: number): boolean {
    if (now >= this.endsAt) this.grant(FIRST, now)
    if (this.left === 0) return false
    this.left--
    return true
  }

  checked(now: number, isAlive: boolean): void {
    this.grant(isAlive ? Math.max(1, this.granted * GROWTH) : 0, now)
  }

  private grant(count: number, now: number): void {
    this.granted = count
    this.left = count
    this.endsAt = now + LASTS_MS
  }
}
