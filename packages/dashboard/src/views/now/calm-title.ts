import { t } from '../../i18n/index.ts'
import { formatTime } from '../../logic/format.ts'
import { heardAt, isLive } from '../../state/connection.ts'
import { matrix } from '../../state/matrix.ts'
import { allMembers, localMember } from '../../state/members.ts'

/**
 * Returns the number of members that do not report how they see the other members, such as Go
 * programs. Before the first poll, it returns the number of all members.
 */
export function silentCount(): number {
  const { value: view } = matrix
  if (view === undefined) return allMembers.value.length
  return view.members.length - Object.keys(view.sees).length
}

/**
 * Returns the page's title for a healthy cluster. If the agent has peers and no longer answers, the
 * title is in the past tense.
 */
export function calmTitle(): string {
  const count = matrix.value?.members.length ?? allMembers.value.length
  if (count < 2) return t('calmAlone', { name: localMember.value?.name ?? '?' })
  if (isLive.value) return t(silentCount() === 0 ? 'calmTitle' : 'calmHeard', { count })
  return t('calmThen', { count, time: formatTime(heardAt.value) })
}
