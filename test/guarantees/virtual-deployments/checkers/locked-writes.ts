import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

/** A value of this size is not pushed, but fetched. */
const LARGE = 100_000

/**
 * The next holder of a lock reads what the last one wrote to a map: without a fault, while one
 * process of three or more is blocked, for however long, and while it is still joining itself.
 */
export function lockedWrites(context: Context): Checker {
  const { fleet, excuses, draws, fail } = context
  const busy = new Set<Replica>()
  let last: { readonly count: number; readonly at: number } | undefined
  let count = 0

  const isJoiningHolder = (): boolean => fleet.episode.change === 'joining holder'

  const tick = (): void => {
    const { troubles, onlyBlocked, running, convergedAt } = fleet
    const isCalm = troubles.length <= (isJoiningHolder() ? 1 : 0)
    const isPromised = isCalm || (onlyBlocked !== undefined && running.length >= 3)
    if (!isPromised || convergedAt === 0 || (last && excuses.wereAllLost(last.at))) last = undefined
  }

  const write = async (replica: Replica): Promise<void> => {
    if (busy.has(replica)) return
    const { id, cluster } = replica
    const map = cluster.map<[count: number, padding: string]>('ledger')
    const work = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
      tick()
      const read = map.get('last')?.[0]
      if (signal.aborted) return
      if (last && read !== last.count) fail(`${id} reads ${read} instead of ${last.count}`)
      else if ((read ?? 0) !== count) excuses.use('staleReadUnderLock')
      const own = { count: ++count, at: fleet.now }
      last = own
      // After a lost lease there is no such promise.
      signal.addEventListener('abort', () => {
        if (last === own) last = undefined
      })
      await map.set('last', [count, 'x'.repeat(draws.chance(0.1) ? LARGE : 0)], { acks: 0 })
      tick()
    }
    busy.add(replica)
    await cluster.lock('ledger', work).catch(allowing(context, 'ERR_LEASE_LOST', 'ERR_CLOSED'))
    busy.delete(replica)
  }

  fleet.on('woke', (replica) => {
    if (replica.state === 'running') void write(replica)
  })
  fleet.on('accused', (accused) => {
    const other = fleet.running.find((each) => each !== accused)
    if (other !== undefined) void write(other).then(() => write(accused))
  })
  const unsettled = (): string | undefined => {
    const waiter = fleet.running.find((each) => busy.has(each))
    return waiter && `${waiter.id} still waits for the lock`
  }
  return {
    attach: (replica) => {
      if (isJoiningHolder()) void write(replica)
      fleet.repeat(replica, 4_000, () => write(replica))
    },
    tick,
    unsettled,
  }
}
