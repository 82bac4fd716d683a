import { checkKey } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import type { Member, Membership } from '../node/membership.ts'
import type { Asked } from '../node/requests.ts'
import type { Roster } from '../roster.ts'

/**
 * Whom to ask: a member or its name, the owner of a key, or any member that handles the question.
 */
export type Target = string | Member | { readonly owner: string } | { readonly any: true }

/**
 * Who that is when the question goes out.
 * @throws HearsayError ERR_CONFIG, ERR_MEMBER_GONE, ERR_UNKNOWN_MEMBER
 */
export function targetOf(
  to: Target,
  question: string,
  membership: Pick<Membership, 'checkPresent'>,
  roster: Pick<Roster, 'candidates' | 'owner'>,
): Pick<Asked, 'key' | 'target'> {
  checkTarget(to)
  if (typeof to === 'string' || 'name' in to) {
    membership.checkPresent(to)
    const name = typeof to === 'string' ? to : to.name
    return { key: undefined, target: () => name }
  }
  if ('owner' in to) return { key: to.owner, target: () => roster.owner(to.owner, question) }
  const target = (): string | undefined => {
    const handling = roster.candidates(question)
    return handling[Math.floor(Math.random() * handling.length)]
  }
  return { key: undefined, target }
}

/** The target may be undefined: the result of a search for a member that found none. */
function checkTarget(to: unknown): void {
  const isText = typeof to === 'string' && to !== ''
  if (typeof to === 'object' && to !== null && 'owner' in to) checkKey(to.owner)
  const isMeant = typeof to === 'object' && to !== null
  if (isText || (isMeant && ('name' in to || 'owner' in to || 'any' in to))) return
  throw new HearsayError(
    'ERR_CONFIG',
    `Ask a member, its name, { owner: key } or { any: true }, not ${JSON.stringify(to) ?? 'undefined'}.`,
  )
}
