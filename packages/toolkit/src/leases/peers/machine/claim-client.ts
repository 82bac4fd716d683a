import type { ClaimRequest } from '../../store/lease-store.ts'
import type { ClaimLog } from './claim-log.ts'
import type { Epochs } from './epochs.ts'
import type { Host } from './host.ts'
import type { Merging } from './merging.ts'
import type { Body } from './messages.ts'
import { Pending } from './pending.ts'
import { Tally } from './tally.ts'

export type ClaimOutcome = 'won' | 'taken' | 'full'

interface Call {
  readonly request: ClaimRequest
  readonly pending: Pending
  /** When the call was made, on the monotonic clock. */
  readonly calledAt: number
  readonly done: (outcome: ClaimOutcome) => void
}

/**
 * Sends this process's claims to the leader, and repeats each one until a quorum has decided it.
 */
export class ClaimClient {
  private readonly host: Host
  private readonly epochs: Epochs
  private readonly log: ClaimLog
  private readonly merging: Merging
  private readonly calls = new Map<string, Call>()
  private wokeAt = Number.NEGATIVE_INFINITY

  constructor(host: Host, epochs: Epochs, log: ClaimLog, merging: Merging) {
    this.merging = merging
    this.host = host
    this.epochs = epochs
    this.log = log
  }

  get isBusy(): boolean {
    return this.calls.size > 0
  }

  /** Starts a claim, and returns a function that cancels it. */
  claim(request: ClaimRequest, done: Call['done']): () => void {
    const { host } = this
    const call = { request, pending: new Pending(host.holderNow()), calledAt: host.now(), done }
    const id = idOf(request.holder, request.name)
    this.calls.set(id, call)
    this.send(call)
    return () => void (this.calls.get(id) === call && this.calls.delete(id))
  }

  onDecision({ caller, stamp, claim, chain }: Body<'decision'>): void {
    const [key, , holder] = claim
    const call = this.calls.get(idOf(caller, key))
    if (call === undefined || stamp < this.wokeAt || chain.epoch !== this.epochs.current?.number)
      return
    if (call.pending.tally.add(holder, chain.voters, chain.quorum) === undefined) return
    // The winner stores its own claim too, in case all acceptors that know the claim are lost.
    if (holder === caller) this.log.merge(this.host.now(), claim)
    this.calls.delete(idOf(caller, key))
    call.done(holder === caller ? 'won' : 'taken')
  }

  onFull({ caller, key }: Body<'full'>): void {
    const call = this.calls.get(idOf(caller, key))
    this.calls.delete(idOf(caller, key))
    call?.done('full')
  }

  /**
   * Ignores replies to the requests sent so far. Called after a long stall, during which the other
   * processes may have chosen new acceptors without this process. Those acceptors may have given a
   * key to another caller, although an old reply says that we won it.
   */
  doubt(): void {
    this.wokeAt = this.host.holderNow()
  }

  onEpoch(): void {
    for (const call of this.calls.values()) {
      call.pending.tally = new Tally()
      this.send(call)
    }
  }

  tick(): void {
    const now = this.host.holderNow()
    for (const call of this.calls.values()) if (call.pending.isDue(now)) this.send(call)
  }

  private send({ request, pending, calledAt }: Call): void {
    const leader = this.epochs.current?.acceptors[0]
    if (leader === undefined || this.merging.holdsBack(request.name)) return
    const now = this.host.holderNow()
    const waitedMs = Math.floor(now - pending.calledAt)
    this.host.send(leader, {
      type: 'claim',
      key: request.name,
      holder: request.holder,
      // Use the monotonic clock here, because a jump of the wall clock must not shorten the claim.
      ttlMs: Math.max(1, request.ttlMs - Math.floor(this.host.now() - calledAt)),
      ageMs: request.ageMs + waitedMs,
      stamp: now,
      isRetry: pending.isRetry,
    })
    pending.sent(now)
  }
}

function idOf(holder: string, key: string): string {
  return `${holder.length} ${holder}${key}`
}
