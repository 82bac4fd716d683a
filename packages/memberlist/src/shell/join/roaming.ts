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
 * Keeps the members on one machine together when the machine loses its IP address, as a laptop
 * does. All members become unreachable at once, so they cannot notify each other. Instead, each
 * polls the network interfaces. It moves to the machine's new address, or to loopback while there
 * is none, and moves back when the lost address returns.
 *
 * Roaming ends when a member on another machine joins, because that member could not follow the
 * moves.
 */
export class Roaming {
  private readonly node: Node
  /** The current and former addresses of this machine. Empty unless the member is roaming. */
  private readonly hosts = new Set<string>()
  private lost: string | undefined

  constructor(node: Node) {
    this.node = node
  }

  start(): void {
    if (this.node.ownAddress.isAutomatic) this.check()
  }

  readonly isOwnHost = (host: string): boolean => {
    // Another member on this machine may have noticed a new address before we did, so read the
    // interfaces again.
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
    // After losing its address, this member may have moved to a temporary one, such as Docker's
    // bridge. If a better address has appeared, move there even though a member on another machine
    // has joined. Ending roaming now would leave us with the temporary address for good.
    const isReturning = this.lost !== undefined && host !== self.host && host !== LOOPBACK
    if (local.length < present.length && self.host !== LOOPBACK && !isReturning) {
      this.hosts.clear()
      cancel()
      return
    }
    this.lost = host === preferred ? undefined : preferred
    if (!ownAddress.move(host)) return
    // Contact the local members at the new address, because gossip would go to their old one. If
    // this fails, discovery finds them later.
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
      // Listing the interfaces can fail, for example if the process is out of file descriptors.
      return undefined
    }
  }
}
