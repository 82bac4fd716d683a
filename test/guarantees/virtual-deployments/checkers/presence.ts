import type { Replica } from '../fleet.ts'
import type { Checker, Context } from './checker.ts'

/** Every process ends up listing exactly the keys that running processes track, and its events agree. */
export function presence({ fleet, draws }: Context, onDemand = false): Checker {
  const tracked = new Map<Replica, string>()
  const byEvents = new Map<Replica, Set<string>>()
  const roomOf = ({ cluster }: Replica) =>
    cluster.presence(onDemand ? 'small room' : 'room', { graceMs: 500, onDemand })
  const listOf = (replica: Replica): string[] =>
    roomOf(replica)
      .list()
      .map(({ key }) => key)
  const textOf = (keys: Iterable<string>): string => [...new Set(keys)].sort().join()

  const attach = (replica: Replica): void => {
    const room = roomOf(replica)
    const online = new Set(listOf(replica))
    byEvents.set(replica, online)
    room.on('change', ({ joined, left }) => {
      for (const key of left) online.delete(key)
      for (const key of joined) online.add(key)
    })
    let untrack: (() => void) | undefined
    fleet.repeat(replica, 5_000, () => {
      const user = `user ${draws.below(12)}`
      untrack?.()
      untrack = room.track(user, {})
      tracked.set(replica, user)
    })
  }

  const unsettled = (): string | undefined => {
    const expected = textOf(fleet.running.flatMap((each) => tracked.get(each) ?? []))
    for (const replica of fleet.running) {
      const [listed, told] = [listOf(replica), byEvents.get(replica) ?? []].map(textOf)
      if (listed === expected && told === expected) continue
      return `${replica.id} lists [${listed}] and was told [${told}], but online are [${expected}]`
    }
    return undefined
  }
  return { attach, unsettled }
}
