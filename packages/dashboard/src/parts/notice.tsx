import type { ComponentChildren } from 'preact'
import { useMemo } from 'preact/hooks'
import { type ApiProblem, Mistake, problemOfError } from '../api/problem.ts'
import { t } from '../i18n/index.ts'
import { problemWords } from '../i18n/problem-words.ts'
import { spanText } from '../i18n/span.ts'
import { nowSeconds } from '../state/clock.ts'
import { isOutdated } from '../state/connection.ts'
import { Sign, type SignName } from './icons.tsx'
import { withCode } from './with-code.tsx'

/** Explains why there is nothing to show. */
export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <p class="empty-title">{title}</p>
      {children}
    </div>
  )
}

export function Loading({ what }: { readonly what: string }) {
  return (
    <div class="empty" role="status">
      <span class="spinner" aria-hidden="true" />
      <p>{what}</p>
    </div>
  )
}

/** A placeholder for a view that is loading. It includes the view's title for screen readers. */
export function LoadingView({ title, what }: { readonly title: string; readonly what: string }) {
  return (
    <>
      <h1 class="hidden">{title}</h1>
      <Loading what={what} />
    </>
  )
}

/** A quicker answer needs no explanation. */
const slowMs = 1_500

/** Says how long the page has been waiting for the agent, counted from the first render. */
export function Progress() {
  const since = useMemo(() => Date.now(), [])
  const ms = nowSeconds.value - since
  return (
    <p class="hint" role="status">
      {ms >= slowMs && (
        <>
          {t('waiting')} <span aria-hidden="true">{spanText(ms)}</span>
        </>
      )}
    </p>
  )
}

/** Offers the agent's English words below a translation, because only they have every detail. */
export function Original({ text }: { readonly text: string | undefined }) {
  if (text === undefined) return null
  return (
    <details class="hint">
      <summary>{t('original')}</summary>
      <p lang="en">{withCode(text)}</p>
    </details>
  )
}

interface BannerProps {
  readonly kind: 'error' | 'warning'
  readonly sign: SignName
  readonly children: ComponentChildren
}

export function Banner({ kind, sign, children }: BannerProps) {
  return (
    <div class={`banner banner-${kind}`}>
      <Sign name={sign} />
      <div class="banner-text">{children}</div>
    </div>
  )
}

/** Shows an error. For a failed call, that includes its hint and its code. */
export function Problem({ error }: { readonly error: unknown }) {
  if (isOutdated(error)) return null
  return (
    <div class="banner banner-error" role="alert">
      <Sign name="warning" />
      <div class="banner-text">
        {error instanceof Mistake ? (
          error.message.split('\n').map((line) => <p key={line}>{line}</p>)
        ) : (
          <FailedCall problem={problemOfError(error)} />
        )}
      </div>
    </div>
  )
}

export function FailedCall({ problem }: { readonly problem: ApiProblem }) {
  const { text, hint, original } = problemWords(problem)
  return (
    <>
      <p>{withCode(text)}</p>
      {hint !== undefined && <p class="hint">{withCode(hint)}</p>}
      <Original text={original} />
      <p class="code">
        {problem.code}
        {problem.status > 0 && ` · HTTP ${problem.status}`}
      </p>
    </>
  )
}
