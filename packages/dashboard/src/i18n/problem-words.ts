import type { ApiProblem } from '../api/problem.ts'
import { language } from '../state/preferences.ts'
import { chineseProblems } from './chinese-problems.ts'
import { t } from './index.ts'

/**
 * Explains a failed call in the user's language. The Chinese version quotes the agent's own words
 * as the hint, because only they have the details.
 */
export function problemWords({ code, hint, message }: ApiProblem): {
  readonly text: string
  readonly hint?: string | undefined
} {
  if (code === 'UNREACHABLE') return { text: t('problemUnreachable') }
  if (code === 'TIMEOUT') return { text: t('problemTimeout') }
  if (code === 'UNREADABLE') return { text: t('problemUnreadable') }
  if (language.value !== 'zh') return { text: message, hint }
  const known = Object.hasOwn(chineseProblems, code) ? chineseProblems[code] : undefined
  if (known !== undefined) return { text: known, hint: `原文：${message}` }
  return { text: '请求失败。', hint: `原文：${message} ${hint ?? ''}` }
}
