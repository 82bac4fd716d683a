import { HearsayError } from '../../common/errors.ts'
import { sleep } from '../../common/timing.ts'
import type { ClusterNode } from '../node.ts'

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
  membership.on('join', async ({ member }) => {
    const isPeer = (): boolean => membership.peers.some(({ name }) => name === member.name)
    while (isNeeded() && !node.isClosed && isPeer()) {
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
