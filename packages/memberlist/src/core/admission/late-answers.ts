import { limits } from '../../limits.ts'
import type { Core } from '../core.ts'
import { AckHandler } from '../probe/ack-handlers.ts'
import { sendPing } from '../probe/ping.ts'
import type { Name, NodeRecord } from '../table/registry.ts'

/**
 * The delays before each extra ping to a new member that has not answered, and finally the delay
 * before we give up. The unit is the probe timeout, so they add up to 32 s with the LAN settings.
 */
const PAUSES = [4, 4, 4, 8, 44]

/**
 * Keeps waiting for acks from new members that have failed their liveness check. A process often
 * blocks just after it starts, and answers its pings when it resumes. By then the gossip about it
 * has ended, so we would not learn of it again before the next push/pull.
 *
 * Waiting costs no traffic. Since the pings may also have been lost, we send a few more. We skip
 * these extra pings while we wait for more than `limits.candidatesPinged` members. Such a large
 * number suggests that an attacker is announcing members that do not exist.
 *
 * We wait for at most `limits.candidates` members, and give up on the oldest first.
 */
export class LateAnswers {
  private readonly core: Core
  private readonly byName = new Map<Name, LateAnswer>()

  constructor(core: Core) {
    this.core = core
  }

  /** Calls `answered` if a late ack with this sequence number arrives from the member. */
  expect(record: NodeRecord, sequence: number, answered: () => void): void {
    const { core, byName } = this
    const { name } = record
    core.registry.retain(name)
    byName.get(name)?.giveUp()
    const [oldest] = byName.values()
    if (byName.size >= limits.candidates) oldest.giveUp()
    const mayPing = (): boolean =>
      byName.size <= limits.candidatesPinged && core.members.slotOf(name) < 0
    const ended = (isAlive: boolean): void => {
      byName.delete(name)
      if (isAlive) answered()
      else if (core.members.slotOf(name) < 0) core.reject('unanswered', record)
      core.registry.release(name)
    }
    byName.set(name, new LateAnswer(core, record, sequence, mayPing, ended))
  }

  clear(): void {
    for (const [name, late] of this.byName) {
      late.end()
      this.core.registry.release(name)
    }
    this.byName.clear()
  }
}

class LateAnswer extends AckHandler {
  private readonly core: Core
  private readonly record: NodeRecord
  private readonly mayPing: () => boolean
  private readonly ended: (isAlive: boolean) => void
  private pauses = 0

  constructor(
    core: Core,
    record: NodeRecord,
    sequence: number,
    mayPing: () => boolean,
    ended: (isAlive: boolean) => void,
  ) {
    super(core.ackHandlers, sequence)
    this.core = core
    this.record = record
    this.mayPing = mayPing
    this.ended = ended
    this.pause()
  }

  acked(): void {
    this.ended(true)
  }

  timedOut(): void {
    const { core, record } = this
    if (this.pauses === PAUSES.length) {
      this.giveUp()
      return
    }
    if (this.mayPing()) {
      sendPing(core, record, this.sequence, false)
    }
    this.pause()
  }

  giveUp(): void {
    this.end()
    this.ended(false)
  }

  private pause(): void {
    const { effects, settings } = this.core
    const delayMs = PAUSES[this.pauses++] * settings.probeTimeoutMs
    effects.setTimer({ kind: 'liveness-check', task: this }, delayMs)
  }
}
