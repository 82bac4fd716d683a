import type { Verdict } from '../api/types.ts'
import { language } from '../state/preferences.ts'
import { chineseSteps, chineseVerdicts } from './chinese-verdicts.ts'
import { chineseWarnings } from './chinese-warnings.ts'
import { fill } from './fill.ts'
import { concerning, mentionsIn } from './mentions.ts'

interface Words extends Pick<Verdict, 'text' | 'why' | 'steps'> {
  /** The agent's English explanation, if it has details that the translation lacks. */
  readonly original?: string | undefined
}

/** Translates a verdict, the agent's diagnosis of a problem, into the user's language. */
export function verdictWords(verdict: Verdict, self: string | undefined): Words {
  if (language.value !== 'zh') return verdict
  const { members, steps, subject = '' } = verdict
  const [text, why] = chineseWords(verdict, self) ?? [verdict.text, verdict.why]
  const names =
    members.slice(0, 3).join('、') + (members.length > 3 ? ` 等 ${members.length} 个` : '')
  const others = mentionsIn(`${verdict.text} ${verdict.why}`).filter(
    (each) => !members.includes(each),
  )
  const stranger = others.length === 0 ? '某个进程' : `${others[0]} 上的某个进程`
  return {
    text: fill(names === '' ? text.replace('{names} ', '{names}') : text, {
      names: names || stranger,
      subject,
    }),
    why: fill(why, { names, others: concerning(others) }),
    original: why.includes('{others}') ? verdict.why : undefined,
    steps: steps.map((step) => ({ ...step, text: chineseSteps[step.text] ?? step.text })),
  }
}

/**
 * Finds the Chinese wording of a verdict (a diagnosed fault). Many warnings and readiness failures
 * share the code `degraded`. Their `subject` then has the specific code.
 */
function chineseWords({ code, members, steps, subject = '' }: Verdict, self: string | undefined) {
  // An unused key has the same code and subject as a wrong one, and only its steps differ.
  if (steps.some(({ text }) => text.includes('during a key rotation')))
    return chineseVerdicts['unused-key']
  const words = chineseVerdicts[`${code} ${subject}`]
  if (words !== undefined) return words
  if (code === 'degraded' && subject !== '') {
    const [cause, advice] = chineseWarnings[subject] ?? ['{subject}', '请查看它的日志。']
    return [`{names} 报告：${cause}。`, advice.replace(/。$/, '{others}。')]
  }
  return chineseVerdicts[code === 'cut-off' && members[0] === self ? 'self' : code]
}
