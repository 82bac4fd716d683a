import { type MemberState, memberStates } from '../../api/types.ts'
import { t } from '../../i18n/index.ts'
import { StateIcon } from '../../parts/icons.tsx'
import { Empty, LoadingView } from '../../parts/notice.tsx'
import { SearchField } from '../../parts/search-field.tsx'
import { Shown } from '../../parts/shown.tsx'
import { Toggles } from '../../parts/toggles.tsx'
import {
  allMembers,
  members,
  search,
  shownMembers,
  stateCounts,
  states,
} from '../../state/members.ts'
import { detail } from '../../state/route.ts'
import { isReadToken } from '../../state/session.ts'
import { MemberDetails } from './member-details.tsx'
import { MemberTable } from './member-table.tsx'

export function MembersView() {
  if (members.value === undefined) {
    return <LoadingView title={t('viewMembers')} what={t('membersLoading')} />
  }
  return (
    <div class={detail.value === undefined ? 'panes' : 'panes panes-two'}>
      <section class="pane" aria-labelledby="view-title">
        <div class="toolbar">
          <h1 id="view-title">{t('viewMembers')}</h1>
          <SearchField value={search} label={t('membersSearch')} />
          <Toggles
            label={t('membersFilter')}
            chosen={states}
            choices={memberStates.filter(isThere).map((state) => ({
              value: state,
              content: (
                <>
                  <StateIcon state={state} />
                  {t(state)} <span>{stateCounts.value[state]}</span>
                </>
              ),
            }))}
          />
          <Shown shown={shownMembers.value.length} count={allMembers.value.length} />
        </div>
        {shownMembers.value.length > 0 ? <MemberTable /> : <NothingFound />}
        {allMembers.value.length === 1 && <Alone />}
      </section>
      {detail.value !== undefined && <MemberDetails name={detail.value} />}
    </div>
  )
}

/** Whether to show the filter button for a state: only if it has members, or is selected. */
function isThere(state: MemberState): boolean {
  return stateCounts.value[state] > 0 || states.value.has(state)
}

function NothingFound() {
  const clear = () => {
    search.value = ''
    states.value = new Set()
  }
  return (
    <Empty title={t('membersNoneFound')}>
      <button type="button" onClick={clear}>
        {t('filterClear')}
      </button>
    </Empty>
  )
}

function Alone() {
  return (
    <Empty title={t('membersAlone')}>
      <p>{t('membersAloneHint')}</p>
      {!isReadToken.value && (
        <a class="button" href="#/actions">
          {t('actionJoin')}
        </a>
      )}
    </Empty>
  )
}
