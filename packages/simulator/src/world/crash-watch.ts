import { memberFor } from '../checkers/checker.ts'
import type { CrashMeasure } from '../run.ts'
import type { SimulatedMember } from './member.ts'

/** A crash, and the members that have not noticed it yet. */
export class CrashWatch implements CrashMeasure {
  readonly member: number
  readonly at: number
  firstSuspectedAt: number | undefined
  firstFailedAt: number | undefined
  failedByAllAt: number | undefined
  /** The running members that knew the crashed member and have not yet declared it failed. */
  private readonly waiting = new Set<number>()

  constructor(crashed: SimulatedMember, at: number, members: readonly SimulatedMember[]) {
    this.member = crashed.index
    this.at = at
    for (const member of members) {
      if (member === crashed || !member.isLive) continue
      if (memberFor(member, crashed) !== undefined) this.waiting.add(member.index)
    }
  }

  get isOpen(): boolean {
    return this.waiting.size > 0
  }

  suspected(at: number): void {
    this.firstSuspectedAt ??= at
  }

  failed(observer: number, at: number): void {
    this.firstFailedAt ??= at
    this.excuse(observer, at)
  }

  /** Stops waiting for an observer, because it has noticed the crash or is no longer running. */
  excuse(observer: number, at: number): void {
    if (this.waiting.delete(observer) && this.waiting.size === 0) this.failedByAllAt ??= at
  }
}
