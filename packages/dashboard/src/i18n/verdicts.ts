import type { Verdict } from '../api/types.ts'
import { language } from '../state/preferences.ts'
import { chineseSteps, chineseVerdicts } from './chinese-verdicts.ts'
import { fill } from './fill.ts'

type Words = Pick<Verdict, 'text' | 'why' | 'steps'>

/** A verdict in the reader's language. */
export function verdictWords(verdict: Verdict, self: string | undefined): Words {
  if (language.value !== 'zh') return verdict
  const { code, members, steps, subject = '' } = verdict
  const isSelf = code === 'cut-off' && members[0] === self
  const words = chineseVerdicts[`${code} ${subject}`] ?? chineseVerdicts[isSelf ? 'self' : code]
  const [text, why] = words ?? [verdict.text, verdict.why]
  const names =
    members.slice(0, 3).join('、') + (members.length > 3 ? ` 等 ${members.length} 个` : '')
  return {
    text: fill(text, { names, subject }),
    why: fill(why, { names }),
    steps: steps.map((step) => ({ ...step, text: chineseSteps[step.text] ?? step.text })),
  }
}
