import { verdictWords } from '../../i18n/verdicts.ts'
import { Original } from '../../parts/notice.tsx'
import { withCode } from '../../parts/with-code.tsx'
import { matrix, notices } from '../../state/matrix.ts'
import { localMember } from '../../state/members.ts'
import { Steps } from '../now/steps.tsx'

/** Shows the agent's diagnoses for one member, each with its evidence and recommended steps. */
export function MemberVerdicts({ name }: { readonly name: string }) {
  const all = [...(matrix.value?.verdicts ?? []), ...notices.value]
  const found = all.filter(({ members }) => members.includes(name))
  return (
    <>
      {found.map((verdict) => {
        const { original, steps, text, why } = verdictWords(verdict, localMember.value?.name)
        return (
          <section key={`${verdict.code} ${verdict.subject ?? ''}`} class="side">
            <p>
              <b class={notices.value.includes(verdict) ? 'state-suspect' : 'state-failed'}>
                {text}
              </b>{' '}
              {withCode(why)}
            </p>
            <Original text={original} />
            {/* Hide the advice if several members are affected: it may name another one. */}
            {verdict.members.length === 1 && steps.length > 0 && <Steps steps={steps} />}
          </section>
        )
      })}
    </>
  )
}
