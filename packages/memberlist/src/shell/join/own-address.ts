import type { CancelTimer } from '../../clock.ts'
import { endpointText } from '../../transport/address.ts'
import { advertiseHost, hostTowards } from '../../transport/advertise.ts'
import type { Endpoint } from '../../transport/transport.ts'
import { bytesFromHost } from '../../wire/host.ts'
import type { Tunnel } from '../messaging/tunnel.ts'
import type { Parts } from '../setup/parts.ts'

/**
 * The delay before testing our address, in probe intervals. Usually a probe is answered sooner,
 * which makes the test unnecessary.
 */
const TEST_AFTER = 2
const TESTS = 3

/**
 * Chooses the address that this member advertises, and notices if other members cannot reach it.
 */
export class OwnAddress {
  /**
   * A warning message with advice. It is set when a test shows that a peer cannot reach our
   * advertised address, and cleared when a peer does reach it.
   */
  problem: string | undefined
  readonly isAutomatic: boolean
  private readonly parts: Parts
  private readonly tunnel: Tunnel
  private isChosen = false
  private isTesting = false
  private wasReached = false
  private cancelTest: CancelTimer | undefined

  /** @param isAutomatic true if the member listens on all addresses, and `advertise` has no host */
  constructor(parts: Parts, tunnel: Tunnel, isAutomatic: boolean) {
    this.parts = parts
    this.tunnel = tunnel
    this.isAutomatic = isAutomatic
  }

  /**
   * Advertises the local address that routes to these peers. Call it before the first exchange. The
   * choice is made only once: if peers knew this member under two addresses that both answer, they
   * would report a name conflict.
   */
  async choose(peers: readonly string[]): Promise<void> {
    if (!this.mayChoose()) return
    const { engine, transport } = this.parts
    const host = await hostTowards(peers, transport.local.host, engine.self.record.host)
    if (host === undefined || !this.mayChoose()) return
    this.isChosen = true
    this.move(host)
  }

  /**
   * Moves to another address if this machine has lost the advertised one. Returns whether it moved.
   */
  refresh(): boolean {
    if (!this.isAutomatic) return false
    const { engine, transport } = this.parts
    const host = advertiseHost(transport.local.host, engine.self.record.host)
    return host !== undefined && this.move(host)
  }

  /** Records that a peer's ack reached us, which proves that our advertised address works. */
  reachedFrom(host: string): void {
    if (!this.isTesting && this.problem === undefined) return
    // An ack from this machine proves nothing, since a local process reaches every local address.
    if (host === this.parts.engine.self.record.host && this.isAutomatic) return
    this.wasReached = true
    this.problem = undefined
  }

  /** Tests whether a peer that we have reached can reach us in return, and warns if it cannot. */
  verify(peer: Endpoint): void {
    if (this.isTesting || this.parts.isClosed) return
    this.isTesting = true
    this.wasReached = false
    const { clock, prepared } = this.parts
    this.cancelTest = clock.after(TEST_AFTER * prepared.settings.probeIntervalMs, () => {
      void this.test(peer).finally(() => {
        this.isTesting = false
      })
    })
  }

  close(): void {
    this.cancelTest?.()
  }

  private async test(peer: Endpoint): Promise<void> {
    for (let count = 0; count < TESTS; count++) {
      if (this.wasReached || !(await this.tunnel.isOneWay(peer))) return
    }
    if (this.wasReached || this.parts.isClosed || this.refresh()) return
    const { host, port } = this.parts.engine.self.record
    this.problem =
      `This process advertises ${endpointText(host, port)}, and the member at ` +
      `${endpointText(peer.host, peer.port)} cannot reach it there. Set \`advertise\` ` +
      '(HEARSAY_ADVERTISE) to an address that the others can reach, or open that port in the firewall.'
    this.parts.warnings.warn('exchange-failed', this.problem, host, port)
    this.parts.warnings.printOnce('exchange-failed', this.problem)
  }

  private mayChoose(): boolean {
    if (!this.isAutomatic || this.parts.isClosed) return false
    this.isChosen ||= this.parts.engine.members().length > 1
    return !this.isChosen
  }

  /** Advertises this address from now on. Returns whether the address has changed. */
  move(host: string): boolean {
    const { clock, engine } = this.parts
    const address = bytesFromHost(host)
    if (host === engine.self.record.host || address === undefined) return false
    engine.move(clock.now(), address, host)
    return true
  }
}
