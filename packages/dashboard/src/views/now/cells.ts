import { threeDigits } from '@hearsay/input/duration'
import { t } from '../../i18n/index.ts'
import { type BoardRow, median } from '../../logic/board.ts'
import type { ObservedState } from '../../logic/past.ts'
import { matrix, past } from '../../state/matrix.ts'
import { end, moment } from '../../state/moment.ts'

/**
 * One cell of the member state chart. It shows whether the members of its column can reach the
 * members of its row.
 */
export interface CellContent {
  readonly kind: 'silent' | 'self' | 'heard' | 'never' | 'doubted' | 'lost' | 'one'
  readonly text: string
  readonly label: string
}

/**
 * The maximum number of a group's members to check for one cell. It limits the work for large
 * groups, at the risk of missing a problem among the unchecked members.
 */
const maxLooked = 60

/** Whether we have this member's view of the other members for the moment that the page shows. */
export function isReporting(name: string): boolean {
  const isPast = moment.value !== undefined
  return matrix.value?.sees[name] !== undefined && (!isPast || past.value?.remembers(name) === true)
}

export function cellOf(row: BoardRow, column: BoardRow, isLost: boolean): CellContent {
  const { name } = column
  const witnesses = column.members.filter(isReporting)
  if (witnesses.length === 0) return { kind: 'silent', text: '', label: t('noWord') }
  if (row.isMember && row.name === name) return { kind: 'self', text: '', label: t('itself') }
  const count = counter(witnesses, row.members)
  const [lost, doubted] = [count('failed'), count('suspect')]
  // If the row stands for a group, show the number of affected members after the sign.
  const text = (sign: string, of: number) => (row.isMember ? sign : `${sign} ${of}`)
  if (lost > 0) {
    const kind = isLost ? 'lost' : 'one'
    return { kind, text: text('✕', lost), label: t('notHeard', { name }) }
  }
  if (doubted > 0) {
    return { kind: 'doubted', text: text('?', doubted), label: t('doubtedBy', { name }) }
  }
  if (count('alive') === 0) return { kind: 'never', text: '–', label: t('neverMet', { name }) }
  const times = moment.value === undefined ? roundTrips(witnesses, row.members) : []
  const ms = median(times)
  const shown = ms === undefined ? '•' : ms < 9.95 ? ms.toFixed(1) : threeDigits(Math.round(ms))
  const heard = t('heardByName', { name })
  return {
    kind: 'heard',
    text: shown,
    label: ms === undefined ? heard : `${heard}, ${shown} ms`,
  }
}

/**
 * Returns a function that counts the `members` in a given state. A member counts if at least one of
 * the `witnesses` sees it in that state.
 *
 * To save time, only members with a recorded change or a reported problem are checked, and at most
 * `maxLooked` of them. Members with neither count as alive.
 */
function counter(witnesses: readonly string[], members: readonly string[]) {
  const { value: known } = past
  const at = moment.value ?? end.value
  const isReported = (name: string) => witnesses.some((each) => matrix.value?.sees[each]?.[name])
  const changed = members.filter((name) => known?.hasChanged(name) || isReported(name))
  const looked = changed.slice(0, maxLooked)
  const calm = members.length - changed.length
  return (state: ObservedState): number =>
    (state === 'alive' ? calm : 0) +
    looked.filter((name) =>
      witnesses.some((witness) => witness !== name && known?.seen(witness, name, at) === state),
    ).length
}

function roundTrips(witnesses: readonly string[], members: readonly string[]): number[] {
  return witnesses.flatMap((witness) =>
    members.flatMap((name) => matrix.value?.roundTrips[witness]?.[name] ?? []),
  )
}
