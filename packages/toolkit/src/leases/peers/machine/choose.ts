import type { Host, Peer } from './host.ts'
import type { PeerLiveness } from './liveness.ts'

export interface ChoiceParts {
  readonly host: Host
  readonly liveness: PeerLiveness
  /** How long the leases of a process last at this acceptor, or 0 if it has none. */
  readonly leaseLeftMs: (id: string) => number
}

/** From this number of processes on there are five acceptors, which survive two crashes. */
const FIVE_FROM = 7

/** A higher minimum needs so many acceptors that it is their majority. */
export function acceptorCount(processes: number, minimum: number): number {
  return Math.max(processes >= FIVE_FROM ? 5 : 3, 2 * minimum - 1)
}

/**
 * Picks the acceptors of an epoch that this process leads: the oldest processes, on different hosts
 * where possible. A present acceptor stays through a short silence. After a long one it goes even
 * without a replacement, because one crash would otherwise leave a majority that needs its answer.
 */
export function chooseAcceptors(
  { host, liveness, leaseLeftMs }: ChoiceParts,
  present: readonly string[],
): string[] {
  const minimum = host.minimum()
  const living = host.peers().filter(({ id }) => !liveness.isLost(id))
  const staying = living.filter(({ isLeaving }) => !isLeaving)
  const count = acceptorCount(staying.length, minimum)
  const isFit = ({ id }: Peer): boolean =>
    host.statusOf(id) === 'up' || (present.includes(id) && !liveness.isOverdue(id))
  const isWanted = (peer: Peer): boolean =>
    isFit(peer) && (present.includes(peer.id) || liveness.blockOf(peer.id) === 'none')
  const chosen = new Set(living.filter(({ id }) => id === host.self))
  const fill = (size: number, peers: readonly Peer[], accepts: (peer: Peer) => boolean): void => {
    for (const peer of peers) if (chosen.size < size && accepts(peer)) chosen.add(peer)
  }
  const isAlone = (peer: Peer): boolean => ![...chosen].some((each) => each.host === peer.host)
  fill(count, staying, (peer) => isWanted(peer) && isAlone(peer))
  fill(count, staying, isWanted)
  // A busy holder cannot replace a lone acceptor in time. As one of two, it can renew by itself.
  // One whose steps are too long for its leases would only hold up their expiry.
  fill(2, staying, (peer) => isFit(peer) && liveness.stepsFit(peer.id, leaseLeftMs(peer.id)))
  fill(minimum, living, isFit)
  return [...chosen].map(({ id }) => id)
}
