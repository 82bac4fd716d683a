import type { Signal } from '@preact/signals'
import { t } from '../../i18n/index.ts'
import { momentText } from '../../i18n/moment-text.ts'
import type { ListedEvent } from '../../logic/event-filter.ts'
import { MemberName } from '../../parts/member-name.tsx'
import type { TableColumn } from '../../parts/table-head.tsx'
import { VirtualTable } from '../../parts/virtual-table.tsx'
import { shownEvents } from '../../state/events.ts'
import { eventDescription } from './event-description.ts'
import { sourceOf } from './event-facts.tsx'

export function EventTable({ opened }: { readonly opened: Signal<ListedEvent | undefined> }) {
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
      selected={opened.value === undefined ? undefined : String(opened.value.id)}
      onOpen={(row) => {
        opened.value = row
      }}
    />
  )
}
