import { durationText } from '@hearsay/input/duration'
import { useSignal } from '@preact/signals'
import type { Spread } from '../../api/types.ts'
import { namesText, t } from '../../i18n/index.ts'
import { summarizeSpread } from '../../logic/spread.ts'
import { MemberName, shortestName } from '../../parts/member-name.tsx'

/**
 * How many of the members that lack the write are listed by name. For the rest, only their number
 * is shown.
 */
const maxNames = 10
/** With more members than this, the cells are too narrow to show names. */
const maxNamed = 12
/** The duration of the slow-motion replay of a write's replication. */
const replayMs = 4_000

/**
 * Shows how a write replicates, as a strip with one cell for each member. A cell fills when its
 * member has received the write.
 */
export function HeldBy({ spread }: { readonly spread: Spread | undefined }) {
  const round = useSignal(0)
  if (spread === undefined) return <p class="hint">{t('heldHint')}</p>
  const { halfMs, lastMs = 0, order, reached, total } = summarizeSpread(spread)
  const isNamed = total <= maxNamed
  const slower = round.value === 0 ? 1 : replayMs / Math.max(lastMs, 0.01)
  return (
    <>
      <p role="status">{t('heldCount', { reached, total })}</p>
      <ol key={round.value} class={isNamed ? 'held' : 'held held-many'}>
        {order.map(({ afterMs, name }) => (
          <li
            key={name}
            class="has"
            title={`${name}, ${durationText(afterMs)}`}
            style={{ animationDelay: `${Math.round(afterMs * slower)}ms` }}
          >
            <span>
              <MemberName name={name} shorten={shortestName} />
            </span>
            <small>{durationText(afterMs)}</small>
          </li>
        ))}
        {spread.missing.map((name) => (
          <li key={name} title={name}>
            <span>
              <MemberName name={name} shorten={shortestName} />
            </span>
          </li>
        ))}
      </ol>
      {spread.missing.length > 0 && (
        <p class="missing">{t('heldMissing', { names: namesText(spread.missing, maxNames) })}</p>
      )}
      {reached > 1 && (
        <>
          <p class="hint">
            {t('heldTimes', {
              half: halfMs === undefined ? '–' : durationText(halfMs),
              last: durationText(lastMs),
            })}
          </p>
          <button
            type="button"
            onClick={() => {
              round.value++
            }}
          >
            {t('heldReplay')}
          </button>
        </>
      )}
    </>
  )
}
