import { networkInterfaces } from 'node:os'
import { isGone } from '../../core/index.ts'
import { advertiseHost } from '../../transport/advertise.ts'
import type { Parts } from '../setup/parts.ts'
import type { Exchanges } from '../streams/exchanges.ts'
import type { OwnAddress } from './own-address.ts'

type Node = Parts & { readonly exchanges: Exchanges; readonly ownAddress: OwnAddress }

const INTERVAL_MS = 500
const LOOPBACK = '127.0.0.1'
const MAX_HOSTS = 1_024

/**
 * Keeps the members of one machine together when it loses its address, as a laptop does. They all
 * become unreachable at once, so no exchange tells them. Each moves to the machine's new address, or
 * to loopback while there is none, and back when the lost one returns.
 *
 * This ends once a member of another machine is there, which could not follow such moves.
 */
export class Roaming {
  private readonly node: Node
  /** The addresses that this machine has or has had. Empty unless the member is roaming. */
  private readonly hosts = new Set<string>()
  private lost: string | undefined

  constructor(node: Node) {
    this.node = node
  }

  start(): void {
    if (this.node.ownAddress.isAutomatic) this.check()
  }

  readonly isOwnHost = (host: string): boolean => {
    // Another process may have noticed a new address first.
    if (this.hosts.size > 0 && !this.hosts.has(host)) this.readInterfaces()
    return this.hosts.has(host)
  }

  private check(): void {
    const { clock, engine, exchanges, isClosed, ownAddress, transport } = this.node
    if (isClosed) return
    const cancel = clock.after(INTERVAL_MS, () => this.check())
    const interfaces = this.readInterfaces()
    if (interfaces === undefined) return
    const self = engine.self.record
    const present = engine.members().flatMap(({ record, state }) => (isGone(state) ? [] : record))
    const local = present.filter(({ host }) => host === self.host || this.hosts.has(host))
    const preferred = this.lost ?? self.host
    const host = advertiseHost(transport.local.host, preferred, interfaces) ?? LOOPBACK
    // The network is back. A temporary address, such as Docker's bridge, must not become final.
    const isReturning = this.lost !== undefined && host !== self.host && host !== LOOPBACK
    if (local.length < present.length && self.host !== LOOPBACK && !isReturning) {
      this.hosts.clear()
      cancel()
      return
    }
    this.lost = host === preferred ? undefined : preferred
    if (!ownAddress.move(host)) return
    // Gossip would go to their old addresses. If this fails, discovery finds them later.
    for (const { port } of local.filter((each) => each.port !== self.port)) {
      exchanges.pushPull({ host, port }, 'members-only').catch(() => undefined)
    }
  }

  private readInterfaces(): ReturnType<typeof networkInterfaces> | undefined {
    try {
      const interfaces = networkInterfaces()
      if (this.hosts.size > MAX_HOSTS) this.hosts.clear()
      for (const each of Object.values(interfaces).flat()) if (each) this.hosts.add(each.address)
      return interfaces
    } catch {
      // The process is out of file descriptors.
      return undefined
    }
  }
}
