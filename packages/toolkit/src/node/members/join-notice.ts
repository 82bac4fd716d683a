import { HearsayError } from '../../common/errors.ts'
import { sleep } from '../../common/timing.ts'
import type { ClusterNode } from '../node.ts'
import type { Member } from './membership.ts'

const RETRY_MS = 1_000

/**
 * Sends a request to each member that joins, to tell it that it may have missed messages.
 *
 * We send nothing to a member that we have declared failed. That member may notice nothing, because
 * it was paused and its link has stayed open. Telling every member that joins works after an
 * absence of any length, and needs no record of the members that never return.
 *
 * The request is repeated until the member answers or is gone, or until `isNeeded` returns false.
 */
export function noticeAtJoin(
  node: ClusterNode,
  handler: string,
  data: unknown,
  isNeeded: () => boolean,
): void {
  const { clock, membership, requests } = node
  // A member may go and return between two attempts. Only the loop of its latest join may go on,
  // or a member that never answers would get one more loop with each restart.
  const latest = new Map<string, Member>()
  membership.absent.add((name) => latest.delete(name))
  membership.on('join', async ({ member }) => {
    if (!membership.peers.some(({ name }) => name === member.name)) return
    latest.set(member.name, member)
    while (isNeeded() && !node.isClosed && latest.get(member.name) === member) {
      const hasAnswered = await requests.transfer(member.name, handler, data).then(
        () => true,
        // An agent has links, but none of the features' handlers.
        (error: unknown) => error instanceof HearsayError && error.code === 'ERR_NO_HANDLER',
      )
      if (hasAnswered) return
      await sleep(clock, RETRY_MS)
    }
  })
}
