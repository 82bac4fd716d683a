import type { ComponentChildren } from 'preact'
import type { Member, Verdict } from '../../api/types.ts'
import { t } from '../../i18n/index.ts'
import { momentText } from '../../i18n/moment-text.ts'
import { spanText } from '../../i18n/span.ts'
import { verdictWords } from '../../i18n/verdicts.ts'
import { Countdown } from '../../parts/countdown.tsx'
import { Original } from '../../parts/notice.tsx'
import { withCode } from '../../parts/with-code.tsx'
import { agentNow } from '../../state/connection.ts'
import { matrix, notices, startedAt } from '../../state/matrix.ts'
import { allMembers, doubted, localMember } from '../../state/members.ts'
import { goBackTo, isKept } from '../../state/moment.ts'
import { routeHash } from '../../state/route.ts'
import { calmTitle, silentCount } from './calm-title.ts'
import { lastDoubt } from './hour.ts'
import { Calm, Steps } from './steps.tsx'

/** The maximum number of further problems to list below the most serious one. */
const maxMore = 4

/** Shows the most serious problem, with its start, its evidence and the recommended steps. */
export function Headline() {
  const verdicts = matrix.value?.verdicts ?? []
  const [member] = doubted.value
  if (verdicts.length === 0 && member !== undefined) return <Doubt member={member} />
  const [first, ...more] = [...verdicts, ...notices.value]
  return first === undefined ? <AllWell /> : <Trouble verdict={first} more={more} />
}

interface FrameProps {
  readonly kind: 'well' | 'doubted' | 'trouble'
  readonly title: ComponentChildren
  readonly children: ComponentChildren
  readonly side: ComponentChildren
}

function Frame({ kind, title, children, side }: FrameProps) {
  return (
    <section class={`verdict ${kind}`}>
      <div>
        <div role="status">
          <h1>{title}</h1>
        </div>
        {children}
      </div>
      <div class="side">{side}</div>
    </section>
  )
}

function Trouble({ verdict, more }: { readonly verdict: Verdict; readonly more: Verdict[] }) {
  const self = localMember.value?.name
  const { original, steps, text, why } = verdictWords(verdict, self)
  const { agree, members, of, since } = verdict
  const agreed =
    of < 2
      ? ''
      : agree === of
        ? t('verdictAgree', { count: of })
        : t('verdictPart', { agree, count: of })
  return (
    <Frame
      kind={notices.value.includes(verdict) ? 'doubted' : 'trouble'}
      title={linked(text, members)}
      side={<Steps steps={steps} />}
    >
      {since !== undefined && (
        <p class="since">
          <Since since={since} /> {agreed}
        </p>
      )}
      <p class="because">{withCode(why)}</p>
      <Original text={original} />
      {more.slice(0, maxMore).map((each) => (
        <p
          class={notices.value.includes(each) ? 'also minor' : 'also'}
          key={`${each.code} ${each.subject ?? ''} ${each.members.join()}`}
        >
          <span>{linked(verdictWords(each, self).text, each.members)}</span>
        </p>
      ))}
      {more.length > maxMore && (
        <p class="also">{t('andMore', { count: more.length - maxMore })}</p>
      )}
    </Frame>
  )
}

/** Shows when a problem began, as a link to that moment if the agents still have data for it. */
function Since({ since }: { readonly since: string }) {
  const at = Date.parse(since)
  const span = spanText(agentNow.value - at)
  const text = t('verdictSince', { time: momentText(since), span })
  if (!isKept(at)) return text
  return (
    <button type="button" class="link" title={t('goBack')} onClick={() => goBackTo(at)}>
      {text}
    </button>
  )
}

function Doubt({ member }: { readonly member: Member }) {
  const { name, suspicion } = member
  return (
    <Frame
      kind="doubted"
      title={linked(t('doubtTitle', { name }), [name])}
      side={
        <>
          <h2>{t('whatToDo')}</h2>
          <p>{t('doubtCalm')}</p>
        </>
      }
    >
      {suspicion !== undefined && (
        <>
          <p class="since">
            {t('doubtLeft')} <Countdown suspicion={suspicion} />
          </p>
          <p class="because">{t('doubtBy', { names: suspicion.from.join(', ') })}</p>
        </>
      )}
    </Frame>
  )
}

function AllWell() {
  const count = matrix.value?.members.length ?? allMembers.value.length
  const silent = matrix.value === undefined ? 0 : silentCount()
  return (
    <Frame kind="well" title={calmTitle()} side={<Calm />}>
      {count > 1 && startedAt.value > 0 && <CalmSince />}
      {silent > 0 && <p class="because">{t('calmSilent', { count: silent })}</p>}
    </Frame>
  )
}

function CalmSince() {
  const last = lastDoubt()
  const now = agentNow.value
  const since = Math.max(last?.until ?? startedAt.value, now - 3_600_000)
  return (
    <>
      <p class="since">{t('calmSince', { span: spanText(now - since) })}</p>
      {last !== undefined && (
        <p class="because">{t('calmDoubt', { name: last.name, time: momentText(last.at) })}</p>
      )}
    </>
  )
}

/** Turns each member name in a sentence into a link. */
function linked(text: string, names: readonly string[]): ComponentChildren {
  const [name, ...others] = names
  const at = name === undefined ? -1 : text.indexOf(name)
  // The agent may know a member only from the list that it saved before a restart. Until that
  // member comes back, it has no details to link to.
  const isKnown = name !== undefined && matrix.value?.members.includes(name) === true
  if (!isKnown || at < 0) return others.length > 0 ? linked(text, others) : text
  return (
    <>
      {text.slice(0, at)}
      <a href={routeHash('members', name)}>{name}</a>
      {linked(text.slice(at + name.length), others)}
    </>
  )
}
