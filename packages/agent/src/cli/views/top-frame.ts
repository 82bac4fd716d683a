import { addressText } from '../../configuration/address.ts'
import type { ViewJson } from '../../contract/diagnosis-schemas.ts'
import type { MemberJson } from '../../contract/schemas.ts'
import { ageText } from '../../output/age.ts'
import { type Paint, stateCell } from '../../output/color.ts'
import { type Cell, tableLines } from '../../output/table.ts'
import { briefLines } from './verdict-lines.ts'

export interface TopInput {
  readonly members: readonly MemberJson[]
  readonly view: ViewJson
  readonly now: number
}

const headings = ['NAME', 'STATE', 'FOR', 'GOSSIP', 'HEARD BY', 'ROUND TRIP']

/**
 * Renders one frame of `hearsay top`: the diagnosed faults (verdicts), then the member table. If
 * the table has to be cut, members that are not alive come first.
 */
export function topLines(
  { members, view, now }: TopInput,
  size: { readonly columns: number; readonly rows: number },
  paint: Paint,
): string[] {
  const width = size.columns - 2
  const brief = briefLines(view, now, paint, width)
  const room = Math.max(2, size.rows - brief.length - 3)
  const isCut = members.length + 1 > room
  const trouble = (member: MemberJson) => Number(member.state === 'alive')
  const shown = isCut
    ? members.toSorted((a, b) => trouble(a) - trouble(b)).slice(0, room - 2)
    : members
  const rows = shown.map((member) => row(member, view, now))
  const more = isCut ? [paint('dim', `… and ${members.length - shown.length} more`)] : []
  const table = tableLines(headings, rows, { paint, width })
  return [...brief, '', ...table, ...more].map((line) => ` ${line}`)
}

function row(member: MemberJson, { sees }: ViewJson, now: number): Cell[] {
  const { host, name, port, roundTripMs, since, state } = member
  const observers = Object.keys(sees).filter((observer) => observer !== name)
  const hearing = observers.filter((observer) => sees[observer]?.[name] === undefined)
  const heard = `${hearing.length} of ${observers.length}`
  return [
    name,
    stateCell(state),
    since === undefined ? '' : ageText(now - Date.parse(since)),
    addressText(host, port),
    hearing.length === observers.length ? heard : { text: heard, hue: 'red' },
    roundTripMs === undefined ? '' : `${roundTripMs.toFixed(2)} ms`,
  ]
}
