import type { Host, Peer } from './host.ts'
import type { PeerLiveness } from './liveness.ts'

export interface ChoiceParts {
  readonly host: Host
  readonly liveness: PeerLiveness
  /**
   * Returns how long a process's leases still last at this acceptor. The result is negative if they
   * have expired, and 0 if the process has none.
   */
  readonly leaseLeftMs: (id: string) => number
}

/** A cluster of at least this many processes aims for five acceptors, to survive two crashes. */
const FIVE_FROM = 7
/** The most acceptors that a cluster gets in order to keep a split from dividing the vote. */
const MOST = 9

/**
 * The number of acceptors to aim for: three or five, or more if that is needed for a majority to
 * have `minimum` acceptors.
 *
 * If the processes can be split and no `minimum` is set, every process is an acceptor, up to `MOST`.
 * The smaller side needs a moment to notice a split. With most of the acceptors, it would decide
 * claims in that moment of which the larger side never hears.
 */
export function acceptorCount(host: Host, peers: readonly Peer[]): number {
  const maySplit = host.keepsMajority && peers.some((each) => each.host !== peers[0].host)
  if (maySplit) return MOST
  return Math.max(peers.length >= FIVE_FROM ? 5 : 3, 2 * host.minimum() - 1)
}

/**
 * Chooses the acceptors (voting processes) of an epoch that this process will lead: the oldest
 * processes, spread evenly over the hosts. A current acceptor is kept if it has been
 * unresponsive only briefly. If it stays unresponsive, it is dropped even without a replacement.
 * Otherwise it would still count towards the size of a majority, and one more crash could leave too
 * few acceptors to form one.
 */
export function chooseAcceptors(
  { host, liveness, leaseLeftMs }: ChoiceParts,
  present: readonly string[],
): string[] {
  const minimum = host.minimum()
  const living = host.peers().filter(({ id }) => !liveness.isLost(id))
  const staying = living.filter(({ isLeaving }) => !isLeaving)
  const count = acceptorCount(host, staying)
  const isFit = ({ id }: Peer): boolean =>
    host.statusOf(id) === 'up' || (present.includes(id) && !liveness.isOverdue(id))
  const isWanted = (peer: Peer): boolean =>
    isFit(peer) && (present.includes(peer.id) || liveness.blockOf(peer.id) === 'none')
  const chosen = new Set(living.filter(({ id }) => id === host.self))
  const fill = (size: number, peers: readonly Peer[], accepts: (peer: Peer) => boolean): void => {
    for (const peer of peers) if (chosen.size < size && accepts(peer)) chosen.add(peer)
  }
  const onHostOf = (peer: Peer): number =>
    [...chosen].filter((each) => each.host === peer.host).length
  for (let perHost = 1; perHost <= count; perHost++)
    fill(count, staying, (peer) => !chosen.has(peer) && onHostOf(peer) < perHost && isWanted(peer))
  // If the leader is the only acceptor so far, add a lease holder, even one that often blocks its
  // event loop. As one of two acceptors, the holder can renew with its own vote if the leader
  // fails. Otherwise it would have to start a new epoch first. A busy process needs so long for
  // that change that its lease would expire.
  //
  // Skip a holder that blocks for so long that it loses its leases anyway. Adding it would only
  // delay their expiry.
  fill(2, staying, (peer) => isFit(peer) && liveness.stepsFit(peer.id, leaseLeftMs(peer.id)))
  fill(minimum, living, isFit)
  return [...chosen].map(({ id }) => id)
}
