import { limits } from '../../limits.ts'
import type { Core } from '../core.ts'
import type { Task } from '../effects.ts'
import { suspicionTimeoutMs } from '../formulas.ts'
import { pickRecipients, sendState, sendStateAndPing } from '../gossip/direct.ts'
import { AwaitedAck } from '../probe/ping.ts'
import type { NodeRecord } from '../table/registry.ts'
import { ALIVE, DEAD } from '../table/state.ts'

/**
 * The interval at which we resend our own dead message to the accused member. We also resend other
 * members' dead messages, but only once per probe interval, and never faster than this.
 */
const REPEAT_MS = 250

/**
 * A member can be declared dead early, as after a detected crash. Its failure is then provisional
 * until normal probing and suspicion could have reached the same result. This function returns how
 * long that would take if we declared the member dead now.
 *
 * We compute the time from our own table. The dead message cannot carry it, because Go members drop
 * unknown fields when they forward a message.
 */
export function provisionalMs(core: Core, slot: number): number {
  const { settings, suspicions, clusterSize, now } = core
  const suspicion = suspicions.get(slot)
  if (suspicion !== undefined) return Math.max(0, suspicion.startedAt + suspicion.minMs - now)
  const { suspicionMultiplier, probeIntervalMs } = settings
  // Normal probing would take one interval to begin a probe and one for the probe to fail. The
  // suspicion would follow.
  return 2 * probeIntervalMs + suspicionTimeoutMs(suspicionMultiplier, clusterSize, probeIntervalMs)
}

/**
 * Gives a member the chance to refute after it was declared dead early. We keep sending it the dead
 * message until its usual time to refute is over. Each packet also carries a ping, so that the
 * refutation can come back with the ack.
 *
 * If we declared the member dead ourselves, we also notify up to `limits.toldDirectly` other
 * members directly. They get the dead message, and later any refutation. Gossip alone is slower,
 * and can miss a member.
 */
export class ProvisionalVerdict implements Task {
  isOver = false
  private readonly core: Core
  private readonly record: NodeRecord
  private readonly incarnation: number
  private readonly intervalMs: number
  private readonly recipients: readonly NodeRecord[] = []
  private ack: AwaitedAck | undefined
  /**
   * How much longer we resend the dead message. Each resend subtracts one interval, so a pause of
   * this process does not use up the time.
   */
  private leftMs: number

  /**
   * Starts resending the dead message to the member, unless we already do that for
   * `limits.provisionalVerdicts` members. Call this after the member has been marked as dead in the
   * table.
   */
  static start(core: Core, slot: number, forMs: number, isOurs: boolean): void {
    if (core.provisionalVerdicts >= limits.provisionalVerdicts) return
    core.provisionalVerdicts++
    new ProvisionalVerdict(core, slot, forMs, isOurs).timedOut()
  }

  private constructor(core: Core, slot: number, forMs: number, isOurs: boolean) {
    const { members, settings } = core
    this.core = core
    this.record = members.record(slot)
    this.incarnation = members.incarnation(slot)
    this.intervalMs = isOurs ? REPEAT_MS : Math.max(REPEAT_MS, settings.probeIntervalMs)
    this.leftMs = forMs
    if (!isOurs) return
    this.recipients = pickRecipients(core)
    sendState(core, slot, this.recipients)
  }

  timedOut(): void {
    const { core, record } = this
    const { members } = core
    const slot = members.slotOf(record.name)
    const state = slot < 0 ? undefined : members.state(slot)
    this.ack?.end()
    if (state === DEAD && members.incarnation(slot) === this.incarnation && this.leftMs > 0) {
      this.repeat(slot)
      return
    }
    this.isOver = true
    core.provisionalVerdicts--
    if (state === ALIVE) sendState(core, slot, this.recipients)
  }

  private repeat(slot: number): void {
    const { core, record, intervalMs } = this
    this.leftMs -= intervalMs
    core.effects.setTimer({ kind: 'repeat-verdict', task: this }, intervalMs)
    this.ack = new AwaitedAck(core, () => undefined)
    sendStateAndPing(core, slot, record, this.ack.sequence)
  }
}
