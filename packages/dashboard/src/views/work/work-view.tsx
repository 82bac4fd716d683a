import type { ComponentChildren } from 'preact'
import type { HeldLease, JobRun, Overview } from '../../api/types.ts'
import { namesText, t } from '../../i18n/index.ts'
import { momentText } from '../../i18n/moment-text.ts'
import { lengthText } from '../../i18n/span.ts'
import { Loading, Problem } from '../../parts/notice.tsx'
import { PlainTable } from '../../parts/plain-table.tsx'
import { SearchField } from '../../parts/search-field.tsx'
import { usePolling } from '../../state/polling.ts'
import { overview, pollWork, workRows, workSearch } from '../../state/work.ts'

type List = Overview['truncated'][number]
type Row = readonly ComponentChildren[]

/** A symbol for each outcome of a job's run, so that outcomes differ by more than colour. */
const marks = { done: '✓', running: '…', failed: '✗', lost: '!', undecided: '?' } as const

/** The application's locks, singletons, jobs and objects. */
export function WorkView() {
  const { value: problem } = usePolling(pollWork)
  return (
    <div class="pane sections work" tabindex={0}>
      <div class="toolbar">
        <h1>{t('viewWork')}</h1>
        <SearchField value={workSearch} label={t('workSearch')} />
      </div>
      {problem !== undefined && <Problem error={problem} />}
      {overview.value === undefined ? (
        problem === undefined && <Loading what={t('topicsLoading')} />
      ) : (
        <Lists {...overview.value} />
      )}
    </div>
  )
}

function Lists({ locks, singletons, jobs, objects, silent, truncated }: Overview) {
  const table = (list: List, headings: readonly string[], rows: readonly Row[]) => (
    <PlainTable
      title={t(`${list}Title`)}
      none={t(workSearch.value === '' ? `${list}None` : 'workNoMatch')}
      headings={[t('workName'), t('workMember'), ...headings]}
      rows={rows}
      maxRows={workRows}
      note={truncated.includes(list) ? t('workTruncated') : undefined}
    />
  )
  const troubledFirst = jobs.toSorted((a, b) => Number(hasFailed(b)) - Number(hasFailed(a)))
  return (
    <>
      {silent.length > 0 && <p class="missing">{t('workSilent', { names: namesText(silent) })}</p>}
      {table('locks', [t('workHeldFor'), t('locksWaiting'), t('locksToken')], locks.map(lockRow))}
      {table('singletons', [t('workHeldFor'), t('singletonsFailed')], singletons.map(singletonRow))}
      {table('jobs', [t('jobsDue'), t('jobsOutcome'), t('jobsRuns')], troubledFirst.map(jobRow))}
      {table('objects', [t('objectsState'), t('objectsQueued')], objects.map(objectRow))}
    </>
  )
}

function heldRow({ name, holder, heldMs }: HeldLease): Row {
  if (holder === null)
    return [
      name,
      <span key="holder" class="missing">
        {t('workNobody')}
      </span>,
      '',
    ]
  return [name, holder, lengthText(heldMs)]
}

function singletonRow(singleton: Overview['singletons'][number]): Row {
  const { failedStarts: count } = singleton
  const failed = count > 0 && <span class="outcome-failed">{t('singletonsInARow', { count })}</span>
  return [...heldRow(singleton), failed]
}

function lockRow(lock: Overview['locks'][number]): Row {
  const waiting = <span class={lock.waiting > 0 ? 'missing' : 'nothing'}>{lock.waiting}</span>
  return [
    ...heldRow(lock),
    waiting,
    <span key="token" class="nothing">
      {lock.token}
    </span>,
  ]
}

function objectRow({
  type,
  id,
  member,
  queued,
  runningMs,
  stuck,
}: Overview['objects'][number]): Row {
  const span = lengthText(runningMs)
  const state = stuck ? (
    <span class="outcome-failed">{t('objectStuck', { span })}</span>
  ) : runningMs > 0 ? (
    t('objectBusy', { span })
  ) : (
    <span class="nothing">{t('objectIdle')}</span>
  )
  return [`${type}/${id}`, member, state, queued === 0 ? '' : queued]
}

function jobRow({ name, runs }: Overview['jobs'][number]): Row {
  const [last] = runs
  if (last === undefined) return [name]
  const outcome = <span class={`outcome-${last.outcome}`}>{outcomeText(last)}</span>
  const strip = (
    <ol class="runs">
      {runs.map((run) => {
        const text = `${momentText(run.scheduledAt)} · ${run.member} · ${outcomeText(run)}`
        return (
          <li key={run.scheduledAt} class={`outcome-${run.outcome}`} title={text}>
            <span aria-hidden="true">{marks[run.outcome]}</span>
            <span class="hidden">{text}</span>
          </li>
        )
      })}
    </ol>
  )
  return [name, last.member, momentText(last.scheduledAt), outcome, strip]
}

function hasFailed({ runs }: Overview['jobs'][number]): boolean {
  return (runs.find(({ outcome }) => outcome !== 'running')?.outcome ?? 'done') !== 'done'
}

function outcomeText({ outcome, durationMs }: JobRun): string {
  const text = t(`run_${outcome}`)
  return durationMs === null ? text : `${text} · ${lengthText(durationMs)}`
}
