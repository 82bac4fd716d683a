import { EMPTY } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import { beginPacket, send } from '../packets/sender.ts'
import type { Address } from '../packets/source.ts'
import { AckHandler } from './ack-handlers.ts'
import { encodePing } from './ping.ts'

/**
 * Tests the network path to an address, and back to our advertised address. The ping contains no
 * member name, so any member answers it. It carries no gossip, because it is likely to be lost.
 */
export class Echo extends AckHandler {
  private readonly ended: (isAnswered: boolean) => void

  constructor(core: Core, to: Address, ended: (isAnswered: boolean) => void) {
    super(core.ackHandlers)
    this.ended = ended
    encodePing(core, beginPacket(core), this.sequence, EMPTY)
    send(core, to, false)
    core.effects.setTimer({ kind: 'ping-timeout', task: this }, 2 * core.settings.probeTimeoutMs)
  }

  acked(): void {
    this.ended(true)
  }

  timedOut(): void {
    this.end()
    this.ended(false)
  }
}
