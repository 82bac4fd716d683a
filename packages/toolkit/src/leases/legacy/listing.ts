import { endpointText } from '@hearsay/memberlist/internal'
import { sleep } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import { attempt } from '../store/attempt.ts'
import type { StoreRegistry } from '../store/coordinator.ts'

/**
 * How many times we reread a member's row in the coordinator's process list, waiting for it to
 * change. The reads span 12 s. A process renews its row every 5 s, so this covers two renewals.
 */
const POLLS = 24
const POLL_MS = 500

/**
 * Resolves with whether this process sees the store writes of a member of version 0.3, which cannot
 * be asked to claim a test key. Even an idle member regularly renews its row in the process list,
 * so this function watches for that renewal.
 */
export async function seesListingRenewed(
  { clock, membership }: ClusterNode,
  registry: StoreRegistry,
  member: string,
): Promise<boolean> {
  const peer = membership.peers.find(({ name }) => name === member)
  const address = endpointText(peer?.host ?? '', peer?.port ?? 0)
  const read = async (signal: AbortSignal): Promise<number> =>
    (await registry.listedUntil?.(address, signal)) ?? 0
  const first = await attempt(clock, read)
  for (let polls = 0; polls < POLLS; polls++) {
    await sleep(clock, POLL_MS)
    if ((await attempt(clock, read)) > first) return true
  }
  return false
}
