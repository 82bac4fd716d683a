// Lays out the board, the chart of member states on the dashboard's first view. Each row shows the
// state of a member over time. Each column shows which members one member can reach, if that member
// reports it. In a large cluster, rows and columns stand for groups of members, such as a zone or
// rack from their metadata.
import type { Member, Verdict, View } from '../api/types.ts'
import { shownBytes } from './bytes.ts'
import { metadataLine, pairsOf } from './metadata.ts'

/**
 * A row of the member state chart (the board): one member, or a group of members such as those in
 * one zone.
 */
export interface BoardRow {
  readonly name: string
  readonly about: string
  readonly members: readonly string[]
  /**
   * Whether the row stands for a single member, so that its name links to that member's details.
   */
  readonly isMember: boolean
}

export interface Board {
  readonly rows: readonly BoardRow[]
  /** One column for each member or group. It shows whom that member or group can reach. */
  readonly columns: readonly BoardRow[]
  /** Whether each member is drawn as a thin line within its group's row. */
  readonly hasLines: boolean
}

/** In a cluster of up to this many members, each member gets its own row in the chart. */
const maxRows = 12
/**
 * The maximum cluster size at which a group's row draws a thin line for each of its members. In a
 * larger cluster, the row only summarizes the group.
 */
const maxLines = 240
const maxPlaces = 8
/** The metadata keys by which members are grouped, in order of preference. */
const places = ['zone', 'az', 'rack', 'datacenter', 'dc', 'region', 'role']
/** The verdict codes which mean that members are unreachable, or keep becoming unreachable. */
const troubles = ['failed', 'hangs', 'cut-off', 'split', 'flaps']
const maxTroubles = 6

/**
 * Matches a Kubernetes pod name: the Deployment's name, followed by two random suffixes without
 * vowels.
 */
const podName = /^(.+)-[^\Waeiou]{6,10}-[^\Waeiou]{5}\b/

const collator = new Intl.Collator('en', { numeric: true })
type Members = ReadonlyMap<string, Member>

/**
 * Builds the rows and columns of the member state chart. They are sorted by group and name, not by
 * state, so that members do not move around. The exception is a cluster of more than `maxLines`
 * members. There, up to `maxTroubles` rows at the top show unreachable members.
 */
export function boardOf(view: View, members: Members, countText: (count: number) => string): Board {
  const place = new Map(view.members.map((name) => [name, placeOf(name, members.get(name))]))
  const names = view.members.toSorted(
    (a, b) => collator.compare(place.get(a) ?? '', place.get(b) ?? '') || collator.compare(a, b),
  )
  if (names.length <= maxRows) {
    const rows = names.map((name) => memberRow(name, members))
    return { rows, columns: rows, hasLines: false }
  }
  const grouped = (all: readonly string[]): BoardRow[] => {
    const groups = new Map<string, string[]>()
    for (const name of all) {
      const known = place.get(name) ?? ''
      const key = groups.has(known) || groups.size < maxPlaces ? known : '…'
      const group = groups.get(key)
      if (group === undefined) groups.set(key, [name])
      else group.push(name)
    }
    return [...groups].map(([name, its]) => {
      return { name, about: countText(its.length), members: its, isMember: false }
    })
  }
  const columns = grouped(names)
  if (names.length <= maxLines) return { rows: columns, columns, hasLines: true }
  // With more than `maxLines` members, a row summarizes a whole group, which would hide the failure
  // of a single member. So move unreachable members to separate rows: one row for each diagnosed
  // fault, up to `maxTroubles`.
  const found = view.verdicts.filter(
    ({ code, members: its }) => troubles.includes(code) && its.length > 0,
  )
  const apart = found
    .slice(0, maxTroubles)
    .map((verdict) => troubleRow(verdict, members, countText))
  const inOwnRow = new Set(apart.flatMap((row) => row.members))
  return {
    rows: [...apart, ...grouped(names.filter((name) => !inOwnRow.has(name)))],
    columns,
    hasLines: false,
  }
}

function memberRow(name: string, members: Members): BoardRow {
  const member = members.get(name)
  const about = member === undefined ? '' : metadataLine(member.meta)
  return { name, about, members: [name], isMember: true }
}

/**
 * Builds the row for the members that one diagnosed fault (verdict) affects. The row is named after
 * metadata that only these members share, such as a rack, or else after its first member.
 */
function troubleRow(
  { members: names }: Verdict,
  members: Members,
  countText: (count: number) => string,
): BoardRow {
  const [first = ''] = names
  if (names.length === 1) return memberRow(first, members)
  const common = pairsIn(members.get(first)).find(([key, value]) => {
    const having = [...members.values()].filter((member) =>
      pairsIn(member).some((pair) => pair[0] === key && pair[1] === value),
    )
    return having.length === names.length && having.every(({ name }) => names.includes(name))
  })
  const name = common?.join(' ') ?? `${first} …`
  return { name, about: countText(names.length), members: names, isMember: false }
}

/**
 * Returns the group of a member, from metadata such as its zone, or else from the prefix of its
 * name.
 */
function placeOf(name: string, member: Member | undefined): string {
  const pairs = pairsIn(member)
  for (const wanted of places) {
    const found = pairs.find(([key]) => key.toLowerCase() === wanted)
    if (found !== undefined) return `${found[0]} ${found[1]}`
  }
  return (podName.exec(name) ?? /^(.+?)[-_.]?\d+$/.exec(name))?.[1] ?? '*'
}

function pairsIn(member: Member | undefined): readonly (readonly [string, string])[] {
  return (member && pairsOf(shownBytes(member.meta))) ?? []
}

export function median(values: readonly number[]): number | undefined {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]
}
