import type { Core } from '../core.ts'
import { AckHandler } from '../probe/ack-handlers.ts'
import { sendPing } from '../probe/ping.ts'
import type { NodeRecord } from '../table/registry.ts'

/** A ping every half probe time-out. Even if 30 % of the packets are lost, one of four gets through. */
const PINGS = 4

/**
 * Pings an address to find out whether a certain member is there, before we believe what others say
 * about it. The ping names the member, and only that member answers; this holds for Go's members, too.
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
