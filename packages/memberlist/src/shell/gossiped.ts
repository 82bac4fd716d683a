import { within } from '../clock.ts'
import { MemberlistError } from '../errors.ts'
import type { MemberlistNode } from './node.ts'

/**
 * Waits until this member has finished gossiping a broadcast.
 * @throws MemberlistError ERR_TIMEOUT, ERR_CLOSED
 */
export async function untilGossiped(
  node: MemberlistNode,
  gossiped: Promise<unknown>,
  timeoutMs: number,
  timeoutText: string,
  spentMs = 0,
): Promise<void> {
  const done = gossiped.then(() => true)
  const isGossiped =
    !node.engine.hasLivePeers || (await within(node.clock, timeoutMs - spentMs, done, true))
  node.checkOpen()
  if (!isGossiped) throw new MemberlistError('ERR_TIMEOUT', timeoutText, { data: { timeoutMs } })
}
