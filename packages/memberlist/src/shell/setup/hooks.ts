import { ALIVE, type CoreOptions } from '../../core/index.ts'
import { MemberlistError } from '../../errors.ts'
import { messageBudget } from '../../wire/packet-security.ts'
import { bytesOf } from '../messaging/target.ts'
import { partnerHook } from './partners.ts'
import type { Parts } from './parts.ts'

const ACK_BYTES = 32

type Hooks = CoreOptions['hooks']

/** Wraps the application's delegate in the synchronous hooks that the engine calls. */
export function engineHooks(parts: Parts): Hooks {
  const { delegate, prepared, warnings } = parts
  const { security, settings, allowsAddress } = prepared
  /** The number of pending `alive` hook calls, at most `handoffQueueDepth`. */
  let judging = 0
  const judgeAlive: Hooks['judgeAlive'] = (record, incarnation, source) => {
    // Beyond the limit, the hook is not called, because each pending call may tie up memory and
    // work in the application.
    if (judging >= settings.handoffQueueDepth) return 'overload'
    const member = parts.snapshots.ofRecord(record, incarnation, ALIVE)
    const answer = warnings.guarded('alive', () => delegate.alive?.(member), false)
    if (typeof answer === 'boolean') return answer ? 'accept' : 'refuse'
    judging++
    void warnings
      .guardedAsync('alive', () => answer, false)
      .then((given) => {
        judging--
        if (parts.isClosed) return
        warnings.checkDecision('alive', given, 'the member is refused')
        parts.engine.aliveJudged(parts.clock.now(), record, incarnation, source, given === true)
      })
    return 'later'
  }
  return {
    ...(allowsAddress && { allowsAddress }),
    ...(delegate.alive && { judgeAlive }),
    ...(delegate.choosePartners && { choosePartners: partnerHook(parts) }),
    // An oversized payload is left out of the ack. Otherwise the ack would not fit into a packet,
    // and the other members' UDP pings to us would go unanswered.
    ackPayload: () =>
      warnings.guarded(
        'ackPayload',
        () => {
          const given = delegate.ackPayload?.()
          if (given == null) return undefined
          const payload = bytesOf('Its result', given)
          const limit = messageBudget(security, settings.udpBufferSize) - ACK_BYTES
          if (payload.length <= limit) return payload
          throw new MemberlistError(
            'ERR_TOO_LARGE',
            `an ack has room for ${limit} bytes, and was given ${payload.length}. The ack is sent without a payload`,
            { data: { bytes: payload.length, limit } },
          )
        },
        undefined,
      ),
    disableTcpPingsFor: (name) =>
      warnings.guarded(
        'disableTcpPingsFor',
        () => {
          const answer = delegate.disableTcpPingsFor?.(name) ?? false
          warnings.checkDecision('disableTcpPingsFor', answer, `it counts as ${Boolean(answer)}`)
          return answer
        },
        false,
      ),
  }
}
