import { shortNames } from '@hearsay/input/short-names'
import { computed } from '@preact/signals'
import { visible } from '../logic/visible.ts'
import { past } from '../state/matrix.ts'
import { allMembers } from '../state/members.ts'

const names = computed(() => [
  ...allMembers.value.map(({ name }) => name),
  ...(past.value?.members ?? []),
])
/** Member names that are shortened to fit a narrow column. */
const forColumn = computed(() => shortNames(names.value, 18))
/** Member names that are shortened to fit the member table. */
const forTable = computed(() => shortNames(names.value, innerWidth < 600 ? 12 : 27))

export const shortName = (name: string): string => forColumn.value.get(name) ?? name
export const tableName = (name: string): string => forTable.value.get(name) ?? name
/**
 * Returns only the distinguishing part of a shortened name: `checkout-s…x2k4p…` gives `x2k4p`. If
 * `shortName` did not cut out the middle, its result is returned unchanged.
 */
export const shortestName = (name: string): string => shortName(name).replace(/^.+…(.+?)…?$/, '$1')

interface MemberNameProps {
  readonly name: string
  readonly shorten?: (name: string) => string
}

/** Shows a member's name shortened to fit. The tooltip and screen readers get the full name. */
export function MemberName({ name, shorten = shortName }: MemberNameProps) {
  const short = shorten(name)
  if (short === name) return name
  return (
    <bdi class="shortened" title={visible(name)}>
      <bdi aria-hidden="true">{short}</bdi>
      <bdi class="hidden">{name}</bdi>
    </bdi>
  )
}
