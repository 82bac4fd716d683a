import type { Verdict } from '../api/types.ts'
import { language } from '../state/preferences.ts'
import { chineseSteps, chineseVerdicts } from './chinese-verdicts.ts'
import { chineseWarnings } from './chinese-warnings.ts'
import { fill } from './fill.ts'

type Words = Pick<Verdict, 'text' | 'why' | 'steps'>

/** Translates a verdict, the agent's diagnosis of a problem, into the user's language. */
export function verdictWords(verdict: Verdict, self: string | undefined): Words {
  if (language.value !== 'zh') return verdict
  const { members, steps, subject = '' } = verdict
  const [text, why] = chineseWords(verdict, self) ?? [verdict.text, verdict.why]
  const names =
    members.slice(0, 3).join('、') + (members.length > 3 ? ` 等 ${members.length} 个` : '')
  return {
    text: fill(text, { names: names || '某个进程', subject }),
    why: fill(why, { names, details: verdict.why }),
    steps: steps.map((step) => ({ ...step, text: chineseSteps[step.text] ?? step.text })),
  }
}

/**
 * Finds the Chinese wording of a verdict (a diagnosed fault). Many warnings and readiness failures
 * share the code `degraded`. Their `subject` then has the specific code.
 */
function chineseWords({ code, members, subject = '' }: Verdict, self: string | undefined) {
  const words = chineseVerdicts[`${code} ${subject}`]
  if (words !== undefined) return words
  if (code === 'degraded' && subject !== '') {
    return ['{names} 报告了问题：{subject}。', `${chineseWarnings[subject] ?? ''}原文：{details}`]
  }
  return chineseVerdicts[code === 'cut-off' && members[0] === self ? 'self' : code]
}
