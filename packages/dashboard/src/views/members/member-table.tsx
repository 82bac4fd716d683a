import { durationText } from '@hearsay/input/duration'
import type { Member } from '../../api/types.ts'
import { t } from '../../i18n/index.ts'
import { formatAddress } from '../../logic/format.ts'
import { type MemberColumn, memberColumns } from '../../logic/member-list.ts'
import { metadataLine } from '../../logic/metadata.ts'
import { Age } from '../../parts/age.tsx'
import { Countdown } from '../../parts/countdown.tsx'
import { StateBadge } from '../../parts/icons.tsx'
import { MemberName, tableName } from '../../parts/member-name.tsx'
import type { TableColumn } from '../../parts/table-head.tsx'
import { VirtualTable } from '../../parts/virtual-table.tsx'
import { matrix } from '../../state/matrix.ts'
import { order, shownMembers } from '../../state/members.ts'
import { detail, look } from '../../state/route.ts'

const cells: Readonly<Record<MemberColumn, TableColumn<Member>['cell']>> = {
  state: ({ state }) => <StateBadge state={state} />,
  name: ({ name, local }) => (
    <>
      <span class="name">
        <MemberName name={name} shorten={tableName} />
      </span>
      {local && <span class="tag">{t('thisMember')}</span>}
    </>
  ),
  address: ({ host, port }) => formatAddress(host, port),
  roundTrip: ({ roundTripMs, local }) =>
    local || roundTripMs == null ? <Nothing /> : durationText(roundTripMs),
  // For a suspect member, show the time left until it is declared failed. That matters more than
  // how long it has been suspect.
  since: ({ since, suspicion }) =>
    suspicion === undefined ? <Age since={since} /> : <Countdown suspicion={suspicion} />,
  meta: ({ meta, suspicion }) => (
    <>
      {suspicion !== undefined && (
        <span class="suspicion">
          {t('suspectedBy', { names: suspicion.from.join(', ') || '?' })}{' '}
        </span>
      )}
      {metadataLine(meta) || (suspicion === undefined && <Nothing />)}
    </>
  ),
  heard: ({ name }) => <HeardBy name={name} />,
}

export function MemberTable() {
  const columns = memberColumns.map((column) => ({
    id: column,
    header: t(headers[column]),
    cell: cells[column],
    sort: { state: sortState(column), toggle: () => sortBy(column) },
  }))
  return (
    <VirtualTable
      label={t('viewMembers')}
      kind="members"
      rows={shownMembers.value}
      keyOf={({ name }) => name}
      columns={columns}
      selected={detail.value}
      onOpen={({ name }) => look(name)}
      rowClass={({ state }) => `row-${state}`}
    />
  )
}

const headers = {
  state: 'columnState',
  name: 'columnName',
  address: 'columnAddress',
  roundTrip: 'columnRoundTrip',
  since: 'columnSince',
  meta: 'columnMeta',
  heard: 'columnHeard',
} as const

function sortState(column: MemberColumn): 'ascending' | 'descending' | 'none' {
  if (order.value.column !== column) return 'none'
  return order.value.descending ? 'descending' : 'ascending'
}

function sortBy(column: MemberColumn): void {
  const isSame = order.value.column === column
  order.value = { column, descending: isSame && !order.value.descending }
}

/** Shows how many of the reporting members see this member as alive. */
export function HeardBy({ name }: { readonly name: string }) {
  const witnesses = Object.entries(matrix.value?.sees ?? {}).filter(([other]) => other !== name)
  const total = witnesses.length
  const count = witnesses.filter(([, its]) => its[name] === undefined).length
  if (total === 0) return <Nothing />
  return <span class={count < total ? 'few' : 'nothing'}>{t('heardCount', { count, total })}</span>
}

function Nothing() {
  return (
    <span class="nothing">
      <span aria-hidden="true">–</span>
      <span class="hidden">{t('notKnown')}</span>
    </span>
  )
}
