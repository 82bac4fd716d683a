import type { AckView } from '../../wire/ack.ts'
import { writeIndirectPing, writePing } from '../../wire/ping.ts'
import { EMPTY } from '../../wire/span.ts'
import type { Writer } from '../../wire/writer.ts'
import type { Core } from '../core.ts'
import { beginPacket, send } from '../packets/sender.ts'
import type { NodeRecord } from '../table/registry.ts'
import { ALIVE } from '../table/state.ts'
import { AckHandler } from './ack-handlers.ts'

/** Writes a ping for the member named `node`, with our own address as the address to reply to. */
export function encodePing(core: Core, writer: Writer, sequence: number, node: Uint8Array): void {
  const { address, port, name } = core.selfRecord
  writePing(writer, sequence, node, address, port, name.bytes)
}

export function sendPing(core: Core, to: NodeRecord, sequence: number, withGossip = true): boolean {
  encodePing(core, beginPacket(core), sequence, to.name.bytes)
  return send(core, to, withGossip)
}

/** Draws the members that we ask to ping `target`. It skips those that seem to have crashed. */
export function pickHelpers(core: Core, target: NodeRecord, count: number, into: number[]): void {
  const { members, crashes, self } = core
  members.pick('indirect-target', count, into, (slot) => {
    if (slot === self || members.holds(slot, target.name)) return false
    return members.state(slot) === ALIVE && crashes.evidenceOf(slot) === undefined
  })
}

/** Asks `helper` to ping `target` for us. With `nack`, the helper also reports a missing ack. */
export function askToPing(
  core: Core,
  helper: NodeRecord,
  target: NodeRecord,
  sequence: number,
  nack: boolean,
): void {
  const { selfRecord } = core
  writeIndirectPing(
    beginPacket(core),
    sequence,
    target.address,
    target.port,
    target.name.bytes,
    nack,
    selfRecord.address,
    selfRecord.port,
    selfRecord.name.bytes,
  )
  send(core, helper)
}

/**
 * Waits for the first ack that has this handler's sequence number. The handler has no timer, so its
 * creator must end it.
 */
export class AwaitedAck extends AckHandler {
  readonly acked: () => void

  constructor(core: Core, acked: () => void) {
    super(core.ackHandlers)
    this.acked = acked
  }
}

/** A ping that the application asked for. The outcome is emitted as `ping-done`. */
export class DirectPing extends AckHandler {
  readonly record: NodeRecord
  private readonly core: Core
  private readonly sentAt: number

  constructor(core: Core, record: NodeRecord) {
    super(core.ackHandlers)
    this.core = core
    this.record = record
    this.sentAt = core.now
    sendPing(core, record, this.sequence)
    core.effects.setTimer({ kind: 'ping-timeout', task: this }, core.settings.probeTimeoutMs)
  }

  acked({ payload }: AckView): void {
    this.done(this.core.now - this.sentAt, payload.length === 0 ? EMPTY : payload.copy())
  }

  timedOut(): void {
    this.end()
    this.done(undefined, EMPTY)
  }

  private done(roundTripMs: number | undefined, payload: Uint8Array): void {
    this.core.effects.emit({ type: 'ping-done', ping: this, roundTripMs, payload })
  }
}
