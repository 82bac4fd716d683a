import { threeDigits } from '@hearsay/input/duration'
import type { Links, Owners } from '../../api/types.ts'
import { namesText, t } from '../../i18n/index.ts'
import { spanText } from '../../i18n/span.ts'
import { formatBytes } from '../../logic/format.ts'
import { Loading, Problem } from '../../parts/notice.tsx'
import { PlainTable } from '../../parts/plain-table.tsx'
import { usePolling } from '../../state/polling.ts'
import { pollTopics, type TopicsRead, topicsRead } from '../../state/topics.ts'

/**
 * A link's send backlog is shown only if it has at least this many bytes. A smaller backlog may
 * just be our own request for this table, which uses the link too.
 */
const minShownBytes = 1_000

/**
 * The Topics view: topics with their publishers and subscribers, request handlers and singletons,
 * and the links between members.
 */
export function TopicsView() {
  const problem = usePolling(pollTopics)
  const { value: read } = topicsRead
  return (
    <div class="pane sections" tabindex={0}>
      <div class="toolbar">
        <h1>{t('viewTopics')}</h1>
      </div>
      {problem.value !== undefined && <Problem error={problem.value} />}
      {read === undefined ? (
        problem.value === undefined && <Loading what={t('topicsLoading')} />
      ) : (
        <>
          {read.topics.incomplete.length > 0 && (
            <p class="missing">
              {t('topicsIncomplete', { names: namesText(read.topics.incomplete) })}
            </p>
          )}
          <TopicTable {...read} />
          <OwnerTable {...read.owners} />
          <LinkTable {...read.links} />
        </>
      )}
    </div>
  )
}

function TopicTable({ topics: { topics }, rates }: TopicsRead) {
  const rateOf = ({ name }: { readonly name: string }): number => rates.get(name) ?? 0
  const sorted = topics.toSorted(
    (a, b) => rateOf(b) - rateOf(a) || b.subscribers.length - a.subscribers.length,
  )
  return (
    <PlainTable
      title={t('topicsTitle')}
      none={t('topicsNone')}
      headings={[
        t('topic'),
        t('perSecond'),
        t('messages'),
        t('publishedBy'),
        t('subscribers'),
        t('gaps'),
      ]}
      rows={sorted.map(({ gaps, name, publishers, subscribers }) => {
        const busiest = publishers.toSorted((a, b) => b.messages - a.messages)
        return [
          name,
          rateOf({ name }) === 0 ? '' : threeDigits(rateOf({ name })),
          busiest.reduce((sum, { messages }) => sum + messages, 0).toLocaleString('en'),
          namesText(busiest.map(({ member }) => member)),
          namesText(subscribers),
          gaps === 0 ? '' : <span class="missing">{gaps}</span>,
        ]
      })}
    />
  )
}

function OwnerTable({ handlers, singletons }: Owners) {
  const runs = singletons.map(({ name, runsAt, waitsAt }) => {
    const where = runsAt.length === 0 ? t('jobStarting') : namesText(runsAt)
    const others = namesText(waitsAt)
    return [
      name,
      t('jobRuns'),
      waitsAt.length === 0 ? where : t('jobWaits', { names: where, others }),
    ]
  })
  const answers = handlers.map(({ members, name }) => [name, t('jobAnswers'), namesText(members)])
  return (
    <PlainTable
      title={t('ownersTitle')}
      none={t('ownersNone')}
      headings={[t('job'), t('kind'), t('jobWhere')]}
      rows={[...runs, ...answers]}
    />
  )
}

function LinkTable({ links }: Links) {
  // Each connection is reported by both of its ends. We show one row, with the sum of the bytes
  // that wait at the two ends.
  const found = new Map<string, Links['links'][number]>()
  for (const link of links) {
    const key = [link.member, link.peer].sort().join('\n')
    const other = found.get(key)
    const waitingBytes = link.waitingBytes + (other?.waitingBytes ?? 0)
    found.set(key, { ...(other ?? link), waitingBytes })
  }
  // Sort the links that may need attention first: those with waiting data, and then the newest.
  const sorted = [...found.values()].sort(
    (a, b) =>
      Math.floor(b.waitingBytes / minShownBytes) - Math.floor(a.waitingBytes / minShownBytes) ||
      a.openMs - b.openMs,
  )
  return (
    <PlainTable
      title={t('linksTitle')}
      none={t('linksNone')}
      headings={[t('linkBetween'), t('linkOpen'), t('linkWaiting')]}
      rows={sorted.map(({ member, openMs, peer, waitingBytes }) => [
        `${member} – ${peer}`,
        spanText(openMs),
        waitingBytes < minShownBytes ? '' : formatBytes(waitingBytes),
      ])}
    />
  )
}
