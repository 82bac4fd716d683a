import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

/** Each burst keeps the line to one peer busy for this long, which is more than two leases. */
const BURST_MS = 16_000
const PIECE = 'x'.repeat(1_000)

/** In each episode, one process sends a burst over its slow line. All of the burst must arrive. */
export function bulk(context: Context): Checker {
  const { fleet, draws } = context
  const pieces = ((fleet.plan.line?.kbitPerPeer ?? 0) * BURST_MS) / 8 / PIECE.length
  const heard = new Map<Replica, number>()
  const expected = new Map<Replica, number>()
  let { episode } = fleet
  let keys = 0

  const bursts: Record<string, (sender: Replica) => Promise<unknown>> = {
    'a large value': ({ cluster }) => cluster.map('bulk').set(`${keys++}`, PIECE.repeat(pieces)),
    'many writes': ({ cluster }) =>
      Promise.all(
        Array.from({ length: pieces }, () => cluster.map('bulk').set(`${keys++}`, PIECE)),
      ),
    'many messages': async (sender) => {
      for (const each of fleet.running) {
        if (each !== sender) expected.set(each, (heard.get(each) ?? 0) + pieces)
      }
      for (let left = pieces; left > 0; left--) await sender.cluster.topic('bulk').publish(PIECE)
    },
  }

  const send = (sender: Replica): void => {
    // A new process copies the earlier bursts, which fills its line anyway.
    if (episode === fleet.episode || fleet.episode.change !== undefined) return
    episode = fleet.episode
    const kind = draws.pick(Object.keys(bursts))
    fleet.log(sender.id, `SENDS ${kind}`)
    fleet.bulk.drainedAt = Number.POSITIVE_INFINITY
    const before = keys
    bursts[kind](sender).catch(allowing(context))
    if (keys > before) fleet.emit('wroteBulk', sender)
  }

  const unsettled = (): string | undefined => {
    for (const each of fleet.running) {
      const { size } = each.cluster.map('bulk')
      if (size < keys) return `${each.id} has ${size} of ${keys} keys`
      const missing = (expected.get(each) ?? 0) - (heard.get(each) ?? 0)
      if (missing > 0) return `${each.id} lacks ${missing} messages`
    }
    return undefined
  }

  return {
    attach: (replica) => {
      const count = (): void => void heard.set(replica, (heard.get(replica) ?? 0) + 1)
      replica.cluster.topic('bulk').subscribe(count)
      fleet.repeat(replica, 1_000, () => send(replica))
    },
    tick: () => {
      const { bulk: waits, now, running } = fleet
      const isSettled = unsettled() === undefined
      if (!isSettled) waits.drainedAt = Number.POSITIVE_INFINITY
      else if (!waits.lines.some((line) => line.hasBacklog))
        waits.drainedAt = Math.min(waits.drainedAt, now)
      if (isSettled && waits.holder === undefined) waits.isLocked = false
      if (waits.isLocked) waits.lockedAt = now
      const lacking = running.filter(({ cluster }) => cluster.map('bulk').size < keys)
      const mustFetch = waits.isLocked && running.length - lacking.length > 1
      for (const { id, cluster } of lacking) {
        const isJoining = cluster.health().status === 'joining'
        if (mustFetch || isJoining) waits.copyingAt.set(id, now)
      }
    },
    unsettled,
  }
}
