import { durationText } from '@hearsay/input/duration'
import { useSignal } from '@preact/signals'
import { useRef } from 'preact/hooks'
import type { Verdict } from '../../api/types.ts'
import { t } from '../../i18n/index.ts'
import { commandAt } from '../../logic/command.ts'
import { Fact } from '../../parts/fact.tsx'
import { withCode } from '../../parts/with-code.tsx'
import { matrix } from '../../state/matrix.ts'
import { health, store } from '../../state/stats.ts'
import { failuresOfHour } from './hour.ts'

/** Lists the recommended steps for a problem, with commands that the user can copy. */
export function Steps({ steps }: Pick<Verdict, 'steps'>) {
  return (
    <>
      <h2>{t('whatToDo')}</h2>
      <ol>
        {steps.map(({ command, text }) => (
          <li key={text}>
            <div>
              {withCode(text)}
              {command !== undefined && <Command text={commandAt(command, document.baseURI)} />}
            </div>
          </li>
        ))}
      </ol>
    </>
  )
}

function Command({ text }: { readonly text: string }) {
  const state = useSignal<'copy' | 'copied' | 'copyFailed'>('copy')
  const shown = useRef<HTMLSpanElement>(null)
  // Browsers offer `navigator.clipboard` only over HTTPS, and the agent speaks plain HTTP. If the
  // browser refuses this way too, the command stays selected, so that the user can copy it.
  const copy = (): void => {
    if (shown.current !== null) getSelection()?.selectAllChildren(shown.current)
    state.value = document.execCommand('copy') ? 'copied' : 'copyFailed'
  }
  return (
    <code class="command">
      <span ref={shown}>{text}</span>
      <button type="button" aria-label={`${t(state.value)}: ${text}`} onClick={copy}>
        {t(state.value)}
      </button>
    </code>
  )
}

/** The cluster summary that replaces the recommended steps when nothing is wrong. */
export function Calm() {
  const far = farthest()
  const failures = failuresOfHour()
  const keys = store.value?.keys
  const score = health.value
  return (
    <>
      <h2>{t('summary')}</h2>
      <dl>
        <Fact name={t('factFailures')}>
          {failures === 0 ? t('factNone') : t('factSome', { count: failures })}
        </Fact>
        {far !== undefined && (
          <Fact name={t('factFarthest')}>{t('pair', { ...far, time: durationText(far.ms) })}</Fact>
        )}
        {keys !== undefined && <Fact name={t('factKeys')}>{keys}</Fact>}
        {score !== undefined && (
          <Fact name={t('factHealth')}>
            {score === 0 ? t('factHealthGood') : t('factHealthScore', { score })}
          </Fact>
        )}
      </dl>
    </>
  )
}

function farthest() {
  let found: { readonly one: string; readonly other: string; readonly ms: number } | undefined
  for (const [one, its] of Object.entries(matrix.value?.roundTrips ?? {})) {
    for (const [other, ms] of Object.entries(its)) {
      if (ms > (found?.ms ?? 0)) found = { one, other, ms }
    }
  }
  return found
}
