import { limits } from '../../limits.ts'
import { writeDead } from '../../wire/accusation.ts'
import { writeAlive } from '../../wire/alive.ts'
import type { Writer } from '../../wire/writer.ts'
import type { Core } from '../core.ts'
import type { Task } from '../effects.ts'
import { suspicionTimeoutMs } from '../formulas.ts'
import { beginPacket, CHECKSUM_VERSION, flush, send } from '../packets/sender.ts'
import { AwaitedAck, encodePing } from '../probe/ping.ts'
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
    const { members, settings, self } = core
    this.core = core
    this.record = members.record(slot)
    this.incarnation = members.incarnation(slot)
    this.intervalMs = isOurs ? REPEAT_MS : Math.max(REPEAT_MS, settings.probeIntervalMs)
    this.leftMs = forMs
    if (!isOurs) return
    const drawn: number[] = []
    members.pick('gossip-target', limits.toldDirectly, drawn, (each) => {
      return each !== self && !members.isGone(each)
    })
    this.recipients = drawn.map((each) => members.record(each))
    this.sendToRecipients((writer) => this.writeVerdict(writer))
  }

  timedOut(): void {
    const { core, record } = this
    const { members } = core
    const slot = members.slotOf(record.name)
    const state = slot < 0 ? undefined : members.state(slot)
    this.ack?.end()
    if (state === DEAD && members.incarnation(slot) === this.incarnation && this.leftMs > 0) {
      this.repeat()
      return
    }
    this.isOver = true
    core.provisionalVerdicts--
    if (state !== ALIVE) return
    const { name, address, port, meta, versionsOnWire } = members.record(slot)
    const incarnation = members.incarnation(slot)
    this.sendToRecipients((writer) => {
      writeAlive(writer, incarnation, name.bytes, address, port, meta, versionsOnWire)
    })
  }

  private repeat(): void {
    const { core, record, intervalMs } = this
    this.leftMs -= intervalMs
    core.effects.setTimer({ kind: 'repeat-verdict', task: this }, intervalMs)
    this.ack = new AwaitedAck(core, () => undefined)
    const writer = beginPacket(core)
    this.writeVerdict(writer)
    if (!core.builder.addWritten()) return
    encodePing(core, writer, this.ack.sequence, record.name.bytes)
    send(core, record, false)
  }

  private sendToRecipients(write: (writer: Writer) => void): void {
    const { core } = this
    for (const member of this.recipients) {
      write(beginPacket(core))
      if (core.builder.addWritten()) flush(core, member, member.protocolMax >= CHECKSUM_VERSION)
    }
  }

  private writeVerdict(writer: Writer): void {
    writeDead(writer, this.incarnation, this.record.name.bytes, this.core.selfRecord.name.bytes)
  }
}
