import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

/** A handler never runs twice for one request, every request ends, and all agree on the owners. */
export function requests(context: Context): Checker {
  const { fleet, draws, fail } = context
  const handled = new Set<number>()
  const open = new Map<number, Replica>()
  let count = 0

  const ask = async (replica: Replica): Promise<void> => {
    const number = ++count
    const target = draws.chance(0.5) ? { any: true as const } : { owner: `key ${number}` }
    open.set(number, replica)
    const answer = await replica.cluster
      .ask(target, 'echo', number)
      .finally(() => open.delete(number))
    if (answer !== number) fail(`request ${number} got the answer ${String(answer)}`)
  }

  const ownersAt = ({ cluster }: Replica): string =>
    Array.from(
      { length: 16 },
      (_, key) => cluster.owner(`${key}`, { handles: 'echo' })?.name,
    ).join()

  const failed = allowing(context, 'ERR_TIMEOUT', 'ERR_MEMBER_GONE', 'ERR_NO_HANDLER', 'ERR_CLOSED')
  return {
    attach: (replica) => {
      replica.cluster.handle('echo', (number: number) => {
        if (handled.has(number)) fail(`request ${number} ran twice`)
        handled.add(number)
        return number
      })
      fleet.repeat(replica, 3_000, () => ask(replica).catch(failed))
    },
    unsettled: () => {
      const caller = [...open.values()].find(({ state }) => state === 'running')
      if (caller) return `a request of ${caller.id} has not ended`
      return new Set(fleet.running.map(ownersAt)).size > 1 ? 'the owners differ' : undefined
    },
  }
}
