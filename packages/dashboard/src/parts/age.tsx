import { t } from '../i18n/index.ts'
import { spanText } from '../i18n/span.ts'
import { formatTime } from '../logic/format.ts'
import { agentNow } from '../state/connection.ts'

interface AgeProps {
  readonly since: string | undefined
  /** If true, shows "5 s ago" for an event instead of "for 5 s" for a lasting state. */
  readonly isPast?: boolean
}

/** How long a state has lasted, or how long ago something happened. The tooltip has the time. */
export function Age({ since, isPast = false }: AgeProps) {
  if (since === undefined) return null
  const ms = agentNow.value - Date.parse(since)
  return (
    <time dateTime={since} title={`${since} (${formatTime(since)})`}>
      {t(isPast ? 'ago' : 'since', { span: spanText(ms) })}
    </time>
  )
}
