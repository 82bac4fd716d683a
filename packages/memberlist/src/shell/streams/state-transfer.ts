import { detached } from '../../context.ts'
import type { StateEncoder, StateMerge } from '../../core/index.ts'
import { MemberlistError, tooLargeForStream } from '../../errors.ts'
import { limits } from '../../limits.ts'
import { endpointText } from '../../transport/address.ts'
import type { Endpoint } from '../../transport/transport.ts'
import { EMPTY, ownBuffer } from '../../wire/span.ts'
import { bytesOf } from '../messaging/target.ts'
import type { Parts } from '../setup/parts.ts'
import type { StreamCounters } from '../statistics.ts'
import { yieldToLoop } from './framing.ts'

/** How many entries of a push/pull are handled at a time: a few milliseconds of work. */
const SLICE_ENTRIES = 256
/** How many entries are encoded at a time. Encoding an entry is faster than merging it. */
const ENCODED_ENTRIES = 1_024

/** Encodes and merges the state of a push/pull in slices, so that the event loop is not blocked. */
export class StateTransfer {
  private readonly parts: Parts
  private readonly counters: StreamCounters

  constructor(parts: Parts, counters: StreamCounters) {
    this.parts = parts
    this.counters = counters
  }

  /** Returns the delegate's `localState`, or no bytes if that hook is missing or fails. */
  async local(join: boolean): Promise<Uint8Array> {
    const { delegate, warnings } = this.parts
    const ask = async (): Promise<Uint8Array> => {
      const state = bytesOf('Its result', (await delegate.localState?.(join)) ?? EMPTY)
      if (state.length <= limits.userStateBytes) return state
      throw tooLargeForStream(state.length)
    }
    const state = await warnings.guardedAsync('localState', ask, undefined)
    if (state === undefined) this.counters.localStateFailures++
    return state ?? EMPTY
  }

  async encode(encoder: StateEncoder): Promise<Uint8Array> {
    const steps = encoder.inSlices(ENCODED_ENTRIES)
    let step = steps.next()
    for (; step.done !== true; step = steps.next()) await yieldToLoop(this.parts.clock)
    this.counters.lastLocalStateBytes = step.value.length
    return step.value
  }

  /** @throws MemberlistError ERR_PROTOCOL */
  async verify(merge: StateMerge, from: Endpoint): Promise<void> {
    while (!merge.verify(SLICE_ENTRIES)) await yieldToLoop(this.parts.clock)
    if (merge.failure !== undefined) throw this.mergeRefused(merge, from)
  }

  /**
   * Verifies a peer's state, asks the `merge` delegate, and applies the state.
   * @throws MemberlistError ERR_PROTOCOL or ERR_DELEGATE, in which case nothing was applied
   */
  async apply(merge: StateMerge, bytes: number, from: Endpoint, join = merge.join): Promise<void> {
    const { delegate, warnings } = this.parts
    this.counters.lastRemoteStateBytes = bytes
    await this.verify(merge, from)
    await this.askVeto(merge, from, join)
    while (!this.parts.isClosed && !merge.apply(this.parts.clock.now(), SLICE_ENTRIES)) {
      await yieldToLoop(this.parts.clock)
    }
    if (this.parts.isClosed) return
    if (merge.userState.length === 0) return
    const mergeUserState = () =>
      delegate.mergeRemoteState?.(ownBuffer(merge.userState.view()), join)
    await warnings.guardedAsync('mergeRemoteState', mergeUserState, undefined)
  }

  private mergeRefused(merge: StateMerge, from: Endpoint): MemberlistError {
    const reason = merge.failure ?? 'malformed'
    const peer = endpointText(from.host, from.port)
    this.parts.warnings.rejected(reason, from.host, from.port)
    const why = merge.detail === '' ? reason : `${reason} (${merge.detail})`
    return new MemberlistError('ERR_PROTOCOL', `The state from ${peer} was not merged: ${why}.`, {
      data: { peer, reason, detail: merge.detail },
    })
  }

  private async askVeto(merge: StateMerge, from: Endpoint, join: boolean): Promise<void> {
    const { delegate, snapshots, warnings } = this.parts
    if (delegate.merge === undefined) return
    if (!join && delegate.mergeWhen !== 'always') return
    const peers = merge
      .peers()
      .map(({ record, incarnation, state }) => snapshots.ofRecord(record, incarnation, state))
    let cause: unknown
    try {
      const answer = await detached(() => delegate.merge?.(peers, join))
      warnings.checkDecision('merge', answer, 'the peer is refused')
      if ((answer as unknown) === true) return
    } catch (error) {
      cause = error
      warnings.callbackFailed("The delegate's merge", error)
    }
    warnings.rejected('vetoed', from.host, from.port)
    const peer = endpointText(from.host, from.port)
    throw new MemberlistError(
      'ERR_DELEGATE',
      `The merge with ${peer} was refused by the delegate.`,
      {
        data: { peer },
        cause,
      },
    )
  }
}
