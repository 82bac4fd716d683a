import type { AckView } from '../../wire/ack.ts'
import { EMPTY } from '../../wire/span.ts'
import { Writer } from '../../wire/writer.ts'
import type { Core } from '../core.ts'
import { OURSELVES } from '../packets/source.ts'
import type { NodeRecord } from '../table/registry.ts'
import { ALIVE } from '../table/state.ts'
import { accuse, suspectMember } from '../verdicts/suspect.ts'
import { AckHandler } from './ack-handlers.ts'
import { askToPing, encodePing, pickHelpers, sendPing } from './ping.ts'

/** The lowest protocol versions that support TCP pings and nacks, respectively. */
const STREAM_PING_VERSION = 3
const NACK_VERSION = 4

/**
 * One probe of one member (SWIM, section 3):
 *
 *   ping ──┬─ ack in time ─────────────────────────────── alive; health improves
 *          └─ time-out: indirect pings and a stream ping
 *                                ├─ ack ───────────────── alive; health improves
 *                                ├─ answer by stream ──── alive; twice in a row: a warning that UDP is blocked
 *                                └─ end of the interval ─ suspected; health usually gets worse
 *
 * A failed probe leaves our health unchanged if we asked for nacks and all of them arrived.
 */
class Probe extends AckHandler {
  readonly record: NodeRecord
  readonly incarnation: number
  answeredByStream = false
  private readonly core: Core
  private readonly slot: number
  private readonly byStreamAlone: WeakSet<NodeRecord>
  private readonly finished: () => void
  private readonly sentAt: number
  /**
   * The time at which the probe fails if no ack has arrived. That is one probe interval after its
   * start, or later if our own health score is bad.
   */
  private readonly deadline: number
  private isIndirect = false
  private sendFailed = false
  private nacksExpected = 0
  private nacks = 0

  /** @param byStreamAlone the members that answered their last probe over TCP, but not over UDP */
  constructor(core: Core, slot: number, byStreamAlone: WeakSet<NodeRecord>, finished: () => void) {
    super(core.ackHandlers)
    this.byStreamAlone = byStreamAlone
    this.core = core
    this.slot = slot
    this.finished = finished
    this.record = core.members.record(slot)
    this.incarnation = core.members.incarnation(slot)
    this.sentAt = core.now
    this.deadline = core.now + core.settings.probeIntervalMs * (core.health + 1)
    core.counters.probes++
    if (core.health > 0) core.counters.degradedProbes++
    if (this.ping()) {
      core.effects.setTimer({ kind: 'probe-timeout', task: this }, core.settings.probeTimeoutMs)
      return
    }
    this.sendFailed = true
    this.askOthers()
  }

  acked({ payload }: AckView): void {
    const { core, record, slot } = this
    this.byStreamAlone.delete(record)
    core.crashes.discard(record.name)
    if (!this.isIndirect) {
      const roundTripMs = core.now - this.sentAt
      if (core.members.holds(slot, record.name)) core.members.setRoundTrip(slot, roundTripMs)
      const copy = payload.length > 0 ? payload.copy() : EMPTY
      core.effects.emit({ type: 'ping-complete', record, roundTripMs, payload: copy })
    }
    this.finish(this.sendFailed ? 0 : -1)
  }

  override nacked(): void {
    this.nacks = Math.min(this.nacks + 1, this.nacksExpected)
  }

  /** Called when the direct ping times out, and again when the whole probe times out. */
  timedOut(): void {
    const { core, record, slot, nacksExpected } = this
    if (!this.isIndirect) {
      this.askOthers()
      return
    }
    if (this.answeredByStream) {
      this.noteTcpOnlyAnswer()
      this.finish(this.sendFailed ? 0 : -1)
      return
    }
    core.counters.probesFailed++
    this.finish(nacksExpected > 0 ? nacksExpected - this.nacks : 1)
    if (core.members.holds(slot, record.name)) {
      suspectMember(core, slot, this.incarnation, core.selfSpan, OURSELVES)
    }
  }

  /**
   * Records that the target answered only over TCP. A single such probe suggests overload. If it
   * happens again before any probe of this member gets an ack over UDP, we report that UDP is
   * blocked.
   */
  private noteTcpOnlyAnswer(): void {
    const { byStreamAlone, core, record } = this
    if (byStreamAlone.has(record)) core.effects.emit({ type: 'udp-blocked', record })
    byStreamAlone.add(record)
  }

  private ping(): boolean {
    const { core, record, slot, sequence } = this
    const isSuspect = core.members.state(slot) !== ALIVE && core.rules.buddySystem
    if (isSuspect) return accuse(core, this, sequence)
    return sendPing(core, record, sequence)
  }

  /**
   * Asks other members to ping the target, and pings it over TCP, after the direct ping has failed.
   */
  private askOthers(): void {
    const { core, record } = this
    const { members, settings, hooks } = core
    this.isIndirect = true
    pickHelpers(core, record, settings.indirectChecks, helpers)
    for (const slot of helpers) this.ask(members.record(slot))
    const timeoutMs = Math.max(0, this.deadline - core.now)
    const byStream =
      record.protocolMax >= STREAM_PING_VERSION &&
      !settings.disableTcpPings &&
      !(hooks.disableTcpPingsFor?.(record.name.text) ?? false)
    if (byStream) {
      core.counters.streamPings++
      const writer = new Writer(128)
      encodePing(core, writer, this.sequence, record.name.bytes)
      core.effects.openStream({ kind: 'ping', probe: this, message: writer.take(), timeoutMs })
    }
    core.effects.setTimer({ kind: 'probe-end', task: this }, timeoutMs)
  }

  private ask(helper: NodeRecord): void {
    const { core, record } = this
    const { counters, rules } = core
    const nack = helper.protocolMax >= NACK_VERSION && rules.localHealthProbe
    if (nack) this.nacksExpected++
    counters.indirectProbes++
    askToPing(core, helper, record, this.sequence, nack)
  }

  private finish(healthDelta: number): void {
    this.end()
    this.core.counters.probeMs += this.core.now - this.sentAt
    this.core.changeHealth(healthDelta)
    this.finished()
  }
}

const helpers: number[] = []

/**
 * The failure detector, which probes one member at a time, round robin (SWIM, section 4.3). If a
 * tick comes while a probe is running, the next probe starts right after that one. Go does the same
 * in `probe` and `probeNode`, because its ticker's channel buffers one tick.
 */
export class Prober {
  private readonly core: Core
  private readonly byStreamAlone = new WeakSet<NodeRecord>()
  private current: Probe | undefined
  private tickWaits = false

  constructor(core: Core) {
    this.core = core
  }

  tick(): void {
    const { core } = this
    this.tickWaits = this.current?.isOver === false
    if (this.tickWaits) return
    const slot = core.members.nextToProbe(core.self, this.forgetTheDead)
    if (slot >= 0) this.current = new Probe(core, slot, this.byStreamAlone, this.finished)
  }

  /**
   * Cancels the running probe after this process was paused, since it would only measure the pause.
   */
  abandon(): void {
    this.current?.end()
    this.tickWaits = false
  }

  private readonly finished = (): void => {
    if (!this.tickWaits) return
    this.tickWaits = false
    this.core.effects.setTimer({ kind: 'probe-again' }, 0)
  }

  /** Removes members that failed or left long ago. Our own entry stays, even after we have left. */
  private readonly forgetTheDead = (): void => {
    const { core } = this
    const { members, settings, now, effects, self } = core
    members.forget(
      (slot) =>
        slot !== self &&
        members.isGone(slot) &&
        now - members.since(slot) > settings.gossipToTheDeadMs,
      (slot) => {
        effects.emit({ type: 'forget', member: core.known(slot) })
      },
    )
  }
}
