import type { PartnerChoice } from './partners.ts'

const RESOLUTION = 2 ** 30

/** The candidates of a choice, grouped as a member of one zone sees them. */
export interface Zones<Member> {
  /** The candidates in our own zone, and those without a zone. */
  readonly near: readonly Member[]
  /** The candidates in each of the other zones. */
  readonly far: readonly (readonly Member[])[]
  /** The probability that a partner is drawn from another zone. */
  readonly farChance: number
}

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
  choice: PartnerChoice<Member>,
  zoneOf: (member: Member) => string | undefined,
  isAlive: (member: Member) => boolean,
): Member[] | undefined {
  const own = zoneOf(choice.local)
  if (own === undefined) return undefined
  return drawFromZones(groupByZone(own, choice.candidates, zoneOf, isAlive), choice)
}

/** The first half of `chooseByZone`. Its result serves every choice among the same candidates. */
export function groupByZone<Member>(
  own: string,
  candidates: readonly Member[],
  zoneOf: (member: Member) => string | undefined,
  isAlive: (member: Member) => boolean,
): Zones<Member> {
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
  const farChance = Math.min(usualChance, byZone.size / senders)
  return { near, far: [...byZone.values()], farChance }
}

/** The second half of `chooseByZone`. It leaves `zones` unchanged. */
export function drawFromZones<Member>(
  zones: Zones<Member>,
  { candidates, count, randomInt }: PartnerChoice<Member>,
): Member[] {
  const near = zones.near.slice()
  let far = zones.far.map((members) => members.slice())
  const chosen: Member[] = []
  while (chosen.length < Math.min(count, candidates.length)) {
    const isFar =
      far.length > 0 && (near.length === 0 || randomInt(RESOLUTION) < zones.farChance * RESOLUTION)
    // Pick the zone before the member, so that a small zone is contacted as often as a large one.
    const group = isFar ? far[randomInt(far.length)] : near
    chosen.push(...group.splice(randomInt(group.length), 1))
    if (isFar) far = far.filter((members) => members.length > 0)
  }
  return chosen
}
