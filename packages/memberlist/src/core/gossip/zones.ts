import type { PartnerChoice } from './partners.ts'

const RESOLUTION = 2 ** 30

/**
 * Chooses gossip and push/pull partners mostly in our own zone.
 *
 * Traffic between two zones does not grow with the number of members in them. If each member sends
 * three packets per round, then all of zone A together sends about three to zone B. We never cross
 * zones more often than the default random choice would. Any member may contact another zone, so a
 * zone stays connected to the other zones as long as one of its members is alive.
 *
 * Members without a zone are treated as part of our zone, so that all members keep talking to them.
 */
export function chooseByZone<Member>(
  { local, candidates, count, randomInt }: PartnerChoice<Member>,
  zoneOf: (member: Member) => string | undefined,
  isAlive: (member: Member) => boolean,
): Member[] | undefined {
  const own = zoneOf(local)
  if (own === undefined) return undefined
  const near: Member[] = []
  const byZone = new Map<string, Member[]>()
  let senders = 1
  for (const member of candidates) {
    const zone = zoneOf(member)
    if (zone === own && isAlive(member)) senders++
    if (zone === own || zone === undefined) near.push(member)
    else if (byZone.has(zone)) byZone.get(zone)?.push(member)
    else byZone.set(zone, [member])
  }
  const usualChance = 1 - near.length / candidates.length
  const chance = Math.min(usualChance, byZone.size / senders)
  let far = [...byZone.values()]
  const chosen: Member[] = []
  while (chosen.length < Math.min(count, candidates.length)) {
    const isFar =
      far.length > 0 && (near.length === 0 || randomInt(RESOLUTION) < chance * RESOLUTION)
    // Pick the zone before the member, so that a small zone is contacted as often as a large one.
    const group = isFar ? far[randomInt(far.length)] : near
    chosen.push(...group.splice(randomInt(group.length), 1))
    if (isFar) far = far.filter((members) => members.length > 0)
  }
  return chosen
}
