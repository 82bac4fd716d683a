import { shortNames } from '@hearsay/input/short-names'
import { computed } from '@preact/signals'
import { visible } from '../logic/visible.ts'
import { past } from '../state/matrix.ts'
import { allMembers } from '../state/members.ts'

const names = computed(() => [
  ...allMembers.value.map(({ name }) => name),
  ...(past.value?.members ?? []),
])
/**
 * Shortened member names. The numbers are how many characters fit in a narrow column, and in the
 * member table.
 */
const forColumn = computed(() => shortNames(names.value, 18))
const forTable = computed(() => shortNames(names.value, innerWidth < 600 ? 12 : 27))

export const shortName = (name: string): string => forColumn.value.get(name) ?? name
export const tableName = (name: string): string => forTable.value.get(name) ?? name
/**
 * Like `shortName`, but if the middle of the name was cut out, returns only the part after the cut,
 * which differs from the other names.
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
