import { ageText } from '@hearsay/input/duration'
import { addressText } from '../../configuration/address.ts'
import type { ViewJson } from '../../contract/diagnosis-schemas.ts'
import type { MemberJson } from '../../contract/schemas.ts'
import { type Paint, stateCell } from '../../output/color.ts'
import { heightOf, linesWithin } from '../../output/screen.ts'
import { type Cell, tableLines } from '../../output/table.ts'
import { briefLines } from './verdict-lines.ts'

export interface TopInput {
  readonly members: readonly MemberJson[]
  readonly view: ViewJson
  readonly now: number
}

const headings = ['NAME', 'STATE', 'FOR', 'GOSSIP', 'HEARD BY', 'ROUND TRIP']
/** A long diagnosis leaves this many rows for the member table. */
const minTableRows = 6
const indented = (line: string) => ` ${line}`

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
  const diagnosis = briefLines(view, now, paint, width).map(indented)
  // Three rows go to the note about a cut diagnosis, a blank line and the cursor.
  const usableRows = size.rows - 3
  const briefRows = Math.max(2, usableRows - Math.min(minTableRows, members.length + 1))
  const brief = linesWithin(diagnosis, size.columns, briefRows)
  const rest =
    brief.length < diagnosis.length ? [paint('dim', '… `hearsay doctor` shows the rest')] : []
  const room = Math.max(2, usableRows - heightOf(brief, size.columns))
  const isCut = members.length + 1 > room
  const trouble = (member: MemberJson) => Number(member.state === 'alive')
  const shown = isCut
    ? members.toSorted((a, b) => trouble(a) - trouble(b)).slice(0, room - 2)
    : members
  const rows = shown.map((member) => row(member, view, now))
  const more = isCut ? [paint('dim', `… and ${members.length - shown.length} more`)] : []
  const table = tableLines(headings, rows, { paint, width })
  return [...brief, ...[...rest, '', ...table, ...more].map(indented)]
}

function row(member: MemberJson, { sees }: ViewJson, now: number): Cell[] {
  const { host, name, port, roundTripMs, since, state } = member
  const observers = Object.keys(sees).filter((observer) => observer !== name)
  const hearing = observers.filter((observer) => sees[observer]?.[name] === undefined)
  // The view omits members that have left, so they would seem to be heard by everyone.
  const heard = state === 'left' ? '' : `${hearing.length} of ${observers.length}`
  return [
    name,
    stateCell(state),
    since === undefined ? '' : ageText(now - Date.parse(since)),
    addressText(host, port),
    hearing.length === observers.length ? heard : { text: heard, hue: 'red' },
    roundTripMs === undefined ? '' : `${roundTripMs.toFixed(2)} ms`,
  ]
}
