import { t } from '../../i18n/index.ts'
import { spanText } from '../../i18n/span.ts'
import { formatTime } from '../../logic/format.ts'
import { Banner, FailedCall } from '../../parts/notice.tsx'
import { nowSeconds } from '../../state/clock.ts'
import { connect, hasData, heardAt, stream } from '../../state/connection.ts'

/** Says that the page is out of date, how old the data is, and when the next attempt is. */
export function Disconnected() {
  const state = stream.value
  if (state.phase === 'refused') {
    return (
      <Banner kind="error" sign="warning">
        <FailedCall problem={state.problem} />
      </Banner>
    )
  }
  const isTrying = state.phase === 'connecting' && state.attempt > 0
  if (state.phase !== 'waiting' && !isTrying) return null
  return (
    <Banner kind="error" sign="offline">
      <p>
        <strong>{t('lost')}</strong> {hasData.value ? <Staleness /> : t('lostNeverHeard')}
      </p>
      <p>
        {state.phase === 'waiting' ? <Retry at={state.retryAt} /> : t('tryingNow')}{' '}
        <button type="button" onClick={connect} disabled={isTrying}>
          {t('tryNow')}
        </button>
      </p>
    </Banner>
  )
}

function Staleness() {
  const span = spanText(nowSeconds.value - heardAt.value)
  return <span>{t('staleSince', { time: formatTime(heardAt.value), span })}</span>
}

function Retry({ at }: { readonly at: number }) {
  return <span>{t('retryIn', { span: spanText(at - nowSeconds.value + 999) })}</span>
}
