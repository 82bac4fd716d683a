import type { Deed } from '../excuses.ts'
import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

interface Write extends Deed {
  readonly isSet: boolean
}

const LOSS_WARNING = 'keys of the maps may be lost with this process'

/** All copies of a map become equal, and keep every write and delete that another process confirmed. */
export function maps(context: Context): Checker {
  const { fleet, excuses, draws } = context
  const confirmed = new Map<string, Write>()
  const warners = new Set<Replica>()
  /** The keys whose remaining holders have all warned during a fault that they leave with them. */
  const abandoned = new Set<string>()
  let count = 0

  fleet.on('warning', (by, text) => {
    if (!text.includes(LOSS_WARNING) || fleet.troubles.every(({ kind }) => kind === 'crash')) return
    warners.add(by)
    const others = fleet.alive.filter((each) => each.state !== 'starting' && !warners.has(each))
    const has = ({ cluster }: Replica, key: string): boolean => cluster.map('flags').has(key)
    for (const key of confirmed.keys()) {
      const mayBeKept = others.some((each) => each.state === 'leaving' || has(each, key))
      if (has(by, key) && !mayBeKept) abandoned.add(key)
    }
  })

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
        const onLeaving = abandoned.has(key) ? 'writeLostOnLeaving' : undefined
        if (excuses.use(excuses.forWrite(write) ?? onLeaving)) confirmed.delete(key)
        else return `the confirmed ${write.isSet ? 'write' : 'delete'} of "${key}" is lost`
      }
      return undefined
    },
  }
}
