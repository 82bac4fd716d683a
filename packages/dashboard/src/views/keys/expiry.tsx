import { t } from '../../i18n/index.ts'
import { spanText } from '../../i18n/span.ts'
import { agentNow } from '../../state/connection.ts'

/** Shows the time until a key expires, or "never". */
export function Expiry({ at }: { readonly at: string | undefined }) {
  if (at === undefined) return <span class="nothing">{t('never')}</span>
  const ms = Date.parse(at) - agentNow.value
  return <time dateTime={at}>{t('inTime', { span: spanText(ms) })}</time>
}
