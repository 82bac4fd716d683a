import type { Core } from '../core.ts'
import { AckHandler } from '../probe/ack-handlers.ts'
import { sendPing } from '../probe/ping.ts'
import type { NodeRecord } from '../table/registry.ts'

/** The number of pings, half a probe timeout apart. Four are usually enough at 30% packet loss. */
const PINGS = 4

/**
 * Pings an address to find out whether a certain member runs there, before we believe what other
 * members report about it. The ping contains the member's name. Both hearsay and Go's memberlist
 * ignore a ping for another name, so an ack identifies the member.
 */
export class LivenessCheck extends AckHandler {
  private readonly core: Core
  private readonly record: NodeRecord
  private readonly ended: (isAlive: boolean) => void
  private readonly late: () => void
  private pings = 0

  /** @param late called when the first ping was not answered in time */
  constructor(
    core: Core,
    record: NodeRecord,
    ended: (isAlive: boolean) => void,
    late: () => void = () => undefined,
  ) {
    super(core.ackHandlers)
    this.core = core
    this.record = record
    this.ended = ended
    this.late = late
    this.ping()
  }

  acked(): void {
    this.ended(true)
  }

  timedOut(): void {
    if (this.pings === 1) this.late()
    if (this.pings < PINGS) {
      this.ping()
      return
    }
    this.end()
    this.ended(false)
  }

  private ping(): void {
    const { core, record } = this
    this.pings++
    sendPing(core, record, this.sequence, false)
    core.effects.setTimer({ kind: 'liveness-check', task: this }, core.settings.probeTimeoutMs / 2)
  }
}
