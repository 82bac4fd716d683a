import { shown } from '@hearsay/memberlist/internal'
import { checkKey } from '../common/checks.ts'
import { HearsayError } from '../common/errors.ts'
import type { Member } from '../node/members/membership.ts'
import { HANDLES } from '../node/members/view.ts'
import type { ClusterNode } from '../node/node.ts'
import type { Route } from '../node/requests/requests.ts'

/**
 * The recipient of a request: a member or its name, the owner of a key, or any member that has the
 * handler.
 */
export type Target = string | Member | { readonly owner: string } | { readonly any: true }

/** @throws HearsayError ERR_CONFIG, ERR_MEMBER_GONE, ERR_UNKNOWN_MEMBER */
export function routeTo(node: ClusterNode, to: Target, handler: string): string | Route {
  checkTarget(to)
  if (typeof to === 'string' || 'name' in to) {
    node.membership.checkPresent(to)
    return typeof to === 'string' ? to : to.name
  }
  if (!('owner' in to)) {
    return {
      key: undefined,
      pick: () => pickAny(node, handler),
      isIncomplete: () => isJoining(node),
    }
  }
  const key = to.owner
  return { key, pick: () => pickOwner(node, key, handler) }
}

/** Returns the member's name if the target specifies one. The target has not been validated yet. */
export function nameOf(to: Target | undefined): string | undefined {
  return typeof to === 'string' ? to : (to as Partial<Member> | undefined)?.name
}

/**
 * Whether a request should wait for this process to finish joining. A node that was never started,
 * such as the agent's, stays in the `joining` phase forever. A process without peers has nothing to
 * wait for.
 */
function isJoining({ isStarted, phase, membership }: ClusterNode): boolean {
  return isStarted && phase === 'joining' && membership.peers.length > 0
}

function pickOwner(node: ClusterNode, key: string, handler: string): string | undefined {
  if (node.view.hasMinimum || !node.isStarted) return node.view.owner(key, handler)
  const { length } = node.view.active
  const why =
    node.phase === 'joining'
      ? 'this process is still joining'
      : `only ${length} of the ${node.minimum} processes that \`minimum\` asks for are present`
  throw new HearsayError(
    'ERR_NO_HANDLER',
    `No key of "${handler}" has an owner: ${why}. Nothing ran.`,
  )
}

function pickAny(node: ClusterNode, handler: string): string | undefined {
  const all = node.view.candidates(handler)
  const reachable = all.filter((name) => node.canReach(name))
  // If no candidate is reachable, use our own handler if we have one. The candidates can omit this
  // process although it has the handler, for example while it is joining or leaving.
  if (reachable.length === 0 && node.state.get(node.self.name, HANDLES + handler) !== undefined) {
    return node.self.name
  }
  const choice = reachable.length > 0 ? reachable : all
  return choice[Math.floor(node.random() * choice.length)]
}

/**
 * Validates a target. A common mistake is to pass undefined, after looking for a member and finding
 * none.
 */
function checkTarget(to: unknown): void {
  const isText = typeof to === 'string' && to !== ''
  if (typeof to === 'object' && to !== null && 'owner' in to) checkKey(to.owner)
  const isMeant = typeof to === 'object' && to !== null
  if (isText || (isMeant && ('name' in to || 'owner' in to || 'any' in to))) return
  throw new HearsayError(
    'ERR_CONFIG',
    `Ask a member, its name, { owner: key } or { any: true }, not ${shown(to, '"')}.`,
  )
}
