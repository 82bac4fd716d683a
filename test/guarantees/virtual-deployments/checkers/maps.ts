import type { Deed } from '../excuses.ts'
import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

interface Write extends Deed {
  readonly isSet: boolean
}

/** All copies of a map become equal, and keep every write and delete that another process confirmed. */
export function maps(context: Context): Checker {
  const { fleet, excuses, draws } = context
  const confirmed = new Map<string, Write>()
  let count = 0

  const write = async (replica: Replica): Promise<void> => {
    const { id, cluster } = replica
    const map = cluster.map<number>('flags')
    const at = fleet.now
    const key = `${id} at ${Math.round(at)}`
    if (draws.chance(0.3)) return await map.set('contended', ++count)
    await map.set(key, ++count, { acks: 1 })
    const isSet = draws.chance(0.7)
    if (!isSet) await map.delete(key, { acks: 1 })
    confirmed.set(key, { replica, askedAt: at, doneAt: fleet.now, isSet })
  }

  const contentOf = ({ cluster }: Replica): string =>
    [...cluster.map<number>('flags').entries()].map(String).sort().join()

  const failed = allowing(context, 'ERR_TIMEOUT', 'ERR_CLOSED')
  return {
    attach: (replica) => fleet.repeat(replica, 5_000, () => write(replica).catch(failed)),
    unsettled: () => {
      const [first, ...others] = fleet.running
      const content = contentOf(first)
      const other = others.find((each) => contentOf(each) !== content)
      if (other) return `the maps of ${first.id} and ${other.id} differ`
      const map = first.cluster.map('flags')
      for (const [key, write] of confirmed) {
        if (map.has(key) === write.isSet) continue
        if (excuses.use(excuses.forWrite(write))) confirmed.delete(key)
        else return `the confirmed ${write.isSet ? 'write' : 'delete'} of "${key}" is lost`
      }
      return undefined
    },
  }
}
