import type { AgentEvent } from '../../api/types.ts'
import { t } from '../../i18n/index.ts'
import { momentText } from '../../i18n/moment-text.ts'
import { formatAddress } from '../../logic/format.ts'
import { metadataLine } from '../../logic/metadata.ts'
import { Fact } from '../../parts/fact.tsx'
import { sourceOf } from '../../state/events.ts'
import { routeHash } from '../../state/route.ts'

/** Lists the details of an event, with a link to the member that it is about. */
export function EventFacts({ event }: { readonly event: AgentEvent }) {
  const { event: _, from: __, member, time, ...others } = event
  return (
    <dl class="facts">
      <Fact name={t('time')}>{momentText(time, true)}</Fact>
      <Fact name={t('whoSaidSo')}>{sourceOf(event)}</Fact>
      {member !== undefined && (
        <>
          <Fact name={t('member')}>
            <a href={routeHash('members', member.name)}>{member.name}</a>
          </Fact>
          <Fact name={t('columnAddress')}>{formatAddress(member.host, member.port)}</Fact>
          <Fact name={t('columnMeta')}>{metadataLine(member.meta)}</Fact>
        </>
      )}
      {Object.entries(others).map(([name, value]) => (
        <Fact key={name} name={name}>
          {typeof value === 'string' ? value : JSON.stringify(value)}
        </Fact>
      ))}
    </dl>
  )
}
