import { t } from '../../i18n/index.ts'
import { momentText } from '../../i18n/moment-text.ts'
import type { ListedEvent } from '../../logic/event-filter.ts'
import { MemberName } from '../../parts/member-name.tsx'
import type { TableColumn } from '../../parts/table-head.tsx'
import { VirtualTable } from '../../parts/virtual-table.tsx'
import { shownEvents, sourceOf } from '../../state/events.ts'
import { detail, look } from '../../state/route.ts'
import { eventDescription } from './event-description.ts'

export function EventTable() {
  const columns: TableColumn<ListedEvent>[] = [
    {
      id: 'time',
      header: t('time'),
      cell: ({ event }) => <time dateTime={event.time}>{momentText(event.time, true)}</time>,
    },
    {
      id: 'said',
      header: t('whatHappened'),
      cell: ({ event }) => <span class={`said-${event.event}`}>{eventDescription(event)}</span>,
    },
    {
      id: 'by',
      header: t('whoSaidSo'),
      cell: ({ event }) => <MemberName name={sourceOf(event)} />,
    },
  ]
  return (
    <VirtualTable
      label={t('viewEvents')}
      kind="events"
      rows={shownEvents.value}
      keyOf={({ id }) => String(id)}
      columns={columns}
      selected={detail.value}
      onOpen={({ id }) => look(String(id))}
    />
  )
}
