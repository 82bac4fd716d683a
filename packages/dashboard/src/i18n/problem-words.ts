import type { ApiProblem } from '../api/problem.ts'
import type { Joined } from '../api/types.ts'
import { language } from '../state/preferences.ts'
import { chineseJoinProblems, chineseProblems } from './chinese-problems.ts'
import { namesText, t } from './index.ts'

/** Explains a failed call in the user's language. A translation comes with the `original`. */
export function problemWords(problem: ApiProblem): {
  readonly text: string
  readonly hint?: string | undefined
  readonly original?: string
} {
  const { code, hint, message } = problem
  const own = ownSentence(problem)
  if (own !== undefined) return { text: own }
  // A pointer to a route of the API helps a programmer, but not the user of a form.
  const advice = /\/openapi\.json|\/v1\//.test(hint ?? '') ? undefined : hint
  if (language.value !== 'zh') return { text: message, hint: advice }
  const known = Object.hasOwn(chineseProblems, code) ? chineseProblems[code] : undefined
  return { text: known ?? '请求失败。', original: `${message} ${advice ?? ''}`.trim() }
}

/**
 * Returns the page's own sentence for a call that got no answer, or for an error that the agent
 * explains in terms of conditions, acks and headers.
 */
function ownSentence({ code, circumstances }: ApiProblem): string | undefined {
  const { awaited = [], isWrite = false } = circumstances
  switch (code) {
    case 'UNREACHABLE':
      return t('problemUnreachable')
    case 'TIMEOUT':
      return t('problemTimeout')
    case 'UNREADABLE':
      return t('problemUnreadable')
    case 'ERR_UNAUTHORIZED':
      return t('problemNoToken')
    case 'ERR_READ_ONLY_TOKEN':
      return t('signInToChangeIntro')
    case 'ERR_KV_ACKS':
      return t('problemUnconfirmed')
    case 'ERR_KV_INCOMPLETE':
      return t(isWrite ? 'problemOutOfTouch' : 'problemIncomplete')
    case 'ERR_KV_OVERLOAD':
      return t('problemBusy')
    case 'ERR_KV_TIMEOUT':
      return awaited.length > 0
        ? t('problemNoAnswer', { names: namesText(awaited) })
        : t('problemOthersSilent')
    default:
      return undefined
  }
}

/** Explains in the user's language why an address was not joined. */
export function joinFailureText({ address, code, detail }: Joined['errors'][number]): string {
  const reason =
    language.value === 'zh'
      ? `${chineseJoinProblems[code] ?? chineseProblems[code] ?? ''}原文：${detail}`
      : detail
  return t('joinFailed', { address, reason })
}
