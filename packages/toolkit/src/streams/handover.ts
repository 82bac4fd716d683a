import { type Condition, within } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'
import { ADOPT, type Transfer } from './protocol.ts'
import type { StreamLog } from './stream-log.ts'

interface Held {
  readonly logs: ReadonlyMap<string, StreamLog>
  readonly counts: { readonly producing: number }
  readonly ended: Condition
  abortAll(): void
}

const TRANSFERS_AT_ONCE = 32
/** The time after the deadline in which the streams that it has cut short can move. */
const LAST_TRANSFERS_MS = 1_000

/** Moves each stream to another process once it is finished. Producers get until the deadline. */
export async function handOverStreams(
  node: ClusterNode,
  held: Held,
  deadline: number,
): Promise<void> {
  const { clock, logger } = node
  if (held.logs.size === 0) return
  const remaining = (): StreamLog[] =>
    [...held.logs.values()].filter((log) => log.end !== undefined && !log.isHandedOver)
  const moveFinished = async (timeoutMs: number): Promise<void> => {
    const logs = remaining().values()
    const work = async (): Promise<void> => {
      for (const log of logs) await move(node, log)
    }
    await within(clock, timeoutMs, Promise.all(Array.from({ length: TRANSFERS_AT_ONCE }, work)))
  }
  const leftMs = (): number => Math.max(0, deadline - clock.now())
  while (held.counts.producing > 0 && leftMs() > 0) {
    const { producing } = held.counts
    await moveFinished(leftMs())
    await held.ended.until(() => held.counts.producing < producing, leftMs())
  }
  const { producing } = held.counts
  if (producing > 0) {
    logger.warn(`Running streams are aborted (${producing}), because \`drainTimeoutMs\` is over.`)
    held.abortAll()
  }
  await moveFinished(leftMs() + LAST_TRANSFERS_MS)
  const { length } = remaining()
  if (length > 0 && successorsOf(node).length > 0) {
    logger.warn(`${length} finished streams end with this process, because no other took them.`)
  }
}

/** A process of an older release has no handler, and a full one refuses. Then the next is asked. */
async function move(node: ClusterNode, log: StreamLog): Promise<void> {
  const { key, generation, chunks, end } = log
  for (const member of [...successorsOf(node), ...newcomersOf(node)]) {
    const keepMs = log.expiresAt - node.clock.now()
    if (keepMs <= 0 || log.isHandedOver || node.isClosed) return
    const transfer: Transfer = { key, generation, chunks, end, keepMs }
    const answer = await node.requests.request(member, ADOPT, transfer).catch(() => false)
    if (answer === true) log.isHandedOver = true
  }
}

/** The youngest comes first, so that a rolling deploy moves a stream once. */
function successorsOf(node: ClusterNode): string[] {
  return node.view.active
    .filter(({ name, isLeaving }) => !isLeaving && node.canReach(name))
    .map(({ name }) => name)
    .reverse()
}

/** A deploy may end a process while its replacement is still joining. */
function newcomersOf(node: ClusterNode): string[] {
  const isNew = (name: string): boolean => node.view.standingOf(name)?.rank === undefined
  return node.membership.peers
    .filter(({ name, isStuck }) => !isStuck && isNew(name) && node.canReach(name))
    .map(({ name }) => name)
}
