import { useMemo } from 'preact/hooks'
import { eventText, t } from '../../i18n/index.ts'
import { type ListedEvent, ndjson } from '../../logic/event-filter.ts'
import { DetailsPane } from '../../parts/details-pane.tsx'
import { Empty } from '../../parts/notice.tsx'
import { save } from '../../parts/save.ts'
import { SearchField } from '../../parts/search-field.tsx'
import { Shown } from '../../parts/shown.tsx'
import { Toggles } from '../../parts/toggles.tsx'
import {
  eventSearch,
  events,
  heldAt,
  hold,
  kindCounts,
  kinds,
  listedEvents,
  shownEvents,
  waiting,
} from '../../state/events.ts'
import { detail, look } from '../../state/route.ts'
import { eventDescription } from './event-description.ts'
import { EventFacts } from './event-facts.tsx'
import { EventTable } from './event-table.tsx'

/** The Events view: a list of the cluster's events, newest first. */
export function EventsView() {
  const opened = useOpenedEvent()
  const isHeld = heldAt.value !== undefined
  return (
    <div class={opened === undefined ? 'panes' : 'panes panes-two'}>
      <section class="pane" aria-labelledby="view-title">
        <div class="toolbar">
          <h1 id="view-title">{t('viewEvents')}</h1>
          <SearchField value={eventSearch} label={t('eventsSearch')} />
          <Shown shown={shownEvents.value.length} count={listedEvents.value.length} />
          <button type="button" aria-pressed={isHeld} onClick={() => hold(!isHeld)}>
            {isHeld ? t('eventsGoOn', { count: waiting.value }) : t('eventsHold')}
          </button>
          <button type="button" onClick={download} disabled={shownEvents.value.length === 0}>
            {t('download')}
          </button>
          <Toggles
            label={t('eventsFilter')}
            chosen={kinds}
            choices={[...kindCounts.value].map(([kind, count]) => ({
              value: kind,
              content: (
                <>
                  {eventText(kind)} <span>{count}</span>
                </>
              ),
            }))}
          />
        </div>
        {shownEvents.value.length > 0 ? (
          <EventTable />
        ) : (
          <Empty title={t(events.value.length === 0 ? 'eventsNone' : 'eventsNoneFound')} />
        )}
      </section>
      {opened !== undefined && (
        <DetailsPane title={eventDescription(opened.event)} onClose={() => look(undefined)}>
          <EventFacts event={opened.event} />
        </DetailsPane>
      )}
    </div>
  )
}

/** Finds the event that the address names. It stays open when newer events push it out of the list. */
function useOpenedEvent(): ListedEvent | undefined {
  const opened = detail.value
  return useMemo(() => events.peek().find(({ id }) => String(id) === opened), [opened])
}

/** Saves the events that are shown, oldest first. */
function download(): void {
  const content = ndjson([...shownEvents.value].reverse())
  const time = new Date().toISOString().replace(/[:.]/g, '-')
  save(`hearsay-events-${time}.ndjson`, new Blob([content], { type: 'application/x-ndjson' }))
}
