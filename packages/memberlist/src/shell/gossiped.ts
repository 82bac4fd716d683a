import { within } from '../clock.ts'
import { MemberlistError } from '../errors.ts'
import type { MemberlistNode } from './node.ts'

/**
 * Waits until this member has finished gossiping a broadcast.
 * @throws MemberlistError ERR_TIMEOUT, ERR_CLOSED
 */
export async function untilGossiped(
  node: MemberlistNode,
  told: Promise<unknown>,
  timeoutMs: number,
  otherwise: string,
  spentMs = 0,
): Promise<void> {
  const done = told.then(() => true)
  const isTold =
    !node.engine.hasCompany || (await within(node.clock, timeoutMs - spentMs, done, true))
  node.checkOpen()
  if (!isTold) throw new MemberlistError('ERR_TIMEOUT', otherwise, { data: { timeoutMs } })
}
