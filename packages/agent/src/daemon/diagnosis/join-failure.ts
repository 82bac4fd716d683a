import { networkInterfaces } from 'node:os'
import type { JoinOutcome } from '@hearsay/memberlist'
import { localFailure } from '@hearsay/memberlist/internal'
import { addressText, isLoopback } from '../../configuration/address.ts'
import { onRealPeer } from '../lifecycle/real-peers.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { keyFaultOf } from './handshake.ts'
import type { Problem } from './report.ts'

type List = Pick<AgentMemberlist, 'local' | 'members' | 'on'>

/**
 * Remembers why no join address could be reached, until this agent has its first peer. The
 * temporary agent of a CLI command does not count as a peer.
 */
export class JoinFailure {
  private readonly list: List
  private readonly savedAddresses: readonly string[]
  private failed: readonly JoinOutcome[] = []
  /** The addresses at which the latest join failed because of the gossip key. */
  private refusing = new Set<string>()
  private since: number | undefined
  private hasHadPeer = false

  /**
   * @param savedAddresses the addresses of the members saved in the last run. Failures to reach
   * them are ignored here, because `AbsentMembers` reports those members
   */
  constructor(list: List, savedAddresses: readonly string[]) {
    this.list = list
    this.savedAddresses = savedAddresses
    onRealPeer(list, () => {
      this.hasHadPeer = true
    })
  }

  /** Records the outcomes of the latest attempt to join. */
  record(outcomes: readonly JoinOutcome[]): void {
    this.failed = outcomes.filter(
      ({ address, error }) => error !== undefined && !this.savedAddresses.includes(address),
    )
    this.since = this.failed.length === 0 ? undefined : (this.since ?? Date.now())
    this.refusing = new Set(
      outcomes.flatMap(({ error, resolved }) =>
        error && resolved && keyFaultOf(error) ? addressText(resolved.host, resolved.port) : [],
      ),
    )
  }

  /** How many members have refused our gossip key in the latest join, and have not joined since. */
  get keyRefusals(): number {
    for (const { host, port } of this.list.members) this.refusing.delete(addressText(host, port))
    return this.refusing.size
  }

  problems(): Problem[] {
    if (this.hasHadPeer || this.since === undefined) return []
    const sinceMs = Math.max(0, Date.now() - this.since)
    return this.failed.map((outcome) => ({
      code: codeOf(outcome),
      sinceMs,
      ...this.judge(outcome),
    }))
  }

  /**
   * Describes a failed join, and decides whether it is certainly a mistake. A seed may be down on
   * purpose, but an address that can never work is always a mistake.
   */
  private judge({ error, resolved }: JoinOutcome): Pick<Problem, 'isCertain' | 'text'> {
    const { host } = this.list.local
    const text = error?.message ?? ''
    if (isLoopback(host) && resolved !== undefined && !isOnThisMachine(resolved.host)) {
      const hint = `Other machines cannot reach this agent at the loopback address ${host}, so set --bind to an address on the network.`
      return { text: `${text} ${hint}`, isCertain: true }
    }
    return { text, isCertain: error?.data['reason'] === 'unknown-type' }
  }
}

function codeOf({ error, resolved }: JoinOutcome): 'join-failed' | 'local-failure' {
  const reason = error?.data['reason']
  // A machine without IPv6 gives this error too, and then the join address is at fault.
  const mayLackIPv6 = reason === 'EADDRNOTAVAIL' && resolved?.host.includes(':') === true
  return localFailure(reason) === undefined || mayLackIPv6 ? 'join-failed' : 'local-failure'
}

function isOnThisMachine(host: string): boolean {
  if (isLoopback(host)) return true
  try {
    return Object.values(networkInterfaces()).some((all) =>
      all?.some((one) => one.address === host),
    )
  } catch {
    // A sandbox may forbid listing the network interfaces. Assume that the host is local, so that
    // we do not report a mistake that we cannot prove.
    return true
  }
}
