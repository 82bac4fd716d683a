import type { Span } from '../../wire/span.ts'
import { suspicionLengthMs } from '../formulas.ts'
import type { NodeRecord } from '../table/registry.ts'

/**
 * A running suspicion with its dynamic timeout (Lifeguard, section IV-B). The timeout starts long,
 * and gets shorter each time another member confirms the suspicion. Only the first `expected`
 * confirmations count, so the list of accusers stays short.
 */
export class Suspicion {
  readonly slot: number
  readonly record: NodeRecord
  readonly incarnation: number
  readonly expected: number
  readonly minMs: number
  readonly maxMs: number
  /**
   * When the suspicion started, in monotonic ms. After a pause of this process, we move the start
   * later, so that the pause does not count towards the timeout.
   */
  startedAt: number
  private readonly accusers: Uint8Array[]

  constructor(
    slot: number,
    record: NodeRecord,
    incarnation: number,
    from: Span,
    expected: number,
    minMs: number,
    maxMs: number,
    now: number,
  ) {
    this.slot = slot
    this.record = record
    this.incarnation = incarnation
    this.expected = expected
    this.minMs = minMs
    this.maxMs = maxMs
    this.startedAt = now
    this.accusers = [from.copy()]
  }

  get confirmations(): number {
    return this.accusers.length - 1
  }

  wasBegunBy(accuser: Span): boolean {
    return accuser.equals(this.accusers[0])
  }

  /** The names of the accusers, starting with the member that began the suspicion. */
  get from(): readonly Uint8Array[] {
    return this.accusers
  }

  /** When the suspicion times out, in monotonic ms, unless more confirmations arrive. */
  get deadline(): number {
    return (
      this.startedAt + suspicionLengthMs(this.confirmations, this.expected, this.minMs, this.maxMs)
    )
  }

  /** Returns true if this accuser is new and shortens the suspicion. */
  confirm(from: Span): boolean {
    if (this.confirmations >= this.expected) return false
    for (const accuser of this.accusers) if (from.equals(accuser)) return false
    this.accusers.push(from.copy())
    return true
  }
}
