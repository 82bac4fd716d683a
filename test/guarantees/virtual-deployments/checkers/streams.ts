import type { HearsayError, Streams } from '../../../../packages/toolkit/src/index.ts'
import { isReady, type Replica } from '../fleet.ts'
import type { Checker, Context } from './checker.ts'

const KEEP_MS = 30_000
/** A reader whose thread runs hears of the end or of an error this soon after its last chunk. */
const LONGEST_SILENCE_MS = 20_000

interface Started {
  readonly id: string
  readonly length: number
  readonly at: number
  /** The last chunk that some reader had, from which another resumes. */
  cursor?: { readonly after: string; readonly next: number }
}

/** A reader gets exactly the chunks after its cursor, or an error in time. Only a fault causes one. */
export function streams({ fleet, excuses, draws, fail }: Context): Checker {
  const started: Started[] = []
  const readers = new Set<{ readonly replica: Replica; readonly id: string; heardAt: number }>()
  /** Streams from before this may be gone: there was a fault, or no process to take them. */
  let safeSince = Infinity
  let count = 0

  const answersAt = ({ cluster }: Replica): Streams<string> =>
    cluster.streams('answers', { keepMs: KEEP_MS })

  const start = async (replica: Replica): Promise<void> => {
    const id = `stream ${++count}`
    const [length, at] = [draws.whole(0, 20), fleet.now]
    const { clock } = replica.process.runtime
    await answersAt(replica).start(id, async function* () {
      for (let index = 0; index < length; index++) {
        await new Promise<void>((resolve) => clock.after(200, resolve))
        yield `${id}/${index}`
      }
    })
    started.push({ id, length, at })
    await read(draws.pick(fleet.running.filter(isReady)), started[started.length - 1])
  }

  const read = async (replica: Replica | undefined, stream: Started | undefined): Promise<void> => {
    if (replica === undefined || stream === undefined) return
    const { id, length, at } = stream
    const cursor = draws.chance(0.5) ? stream.cursor : undefined
    const reader = { replica, id, heardAt: fleet.now }
    const missed = (why: string): void => {
      const isPromised = at > safeSince && fleet.troubles.length === 0
      if (replica.state !== 'running') return
      if (isPromised) fail(`${replica.id} reads ${id}: ${why}`)
      else excuses.use('streamMissed')
    }
    readers.add(reader)
    try {
      const chunks = await answersAt(replica).read(id, { after: cursor?.after })
      if (chunks === undefined) return missed('it is unknown')
      let next = cursor?.next ?? 0
      for await (const { id: after, data } of chunks) {
        if (data !== `${id}/${next}`) fail(`${replica.id} got ${data} for ${id}/${next}`)
        stream.cursor = { after, next: ++next }
        reader.heardAt = fleet.now
      }
      if (next !== length) fail(`${id} ended at ${replica.id} after ${next} of ${length} chunks`)
    } catch (error) {
      const { code, message } = error as HearsayError
      if (!['ERR_MEMBER_GONE', 'ERR_TIMEOUT', 'ERR_CLOSED', 'ERR_OVERLOAD'].includes(code))
        fail(message)
      missed(message)
    } finally {
      readers.delete(reader)
    }
  }

  const recent = (): Started[] => started.filter(({ at }) => fleet.now - at < KEEP_MS / 2)

  return {
    attach: (replica) => {
      const intervalMs = 1_000 * fleet.plan.size
      const refused = (error: unknown): void => {
        if (replica.state === 'running') fail(`${replica.id} starts no stream: ${String(error)}`)
      }
      fleet.repeat(replica, 2 * intervalMs, () => isReady(replica) && start(replica).catch(refused))
      fleet.repeat(
        replica,
        intervalMs,
        () => isReady(replica) && read(replica, draws.pick(recent())),
      )
    },
    tick: () => {
      const { now, troubles, convergedAt, running } = fleet
      const isSafe = convergedAt > 0 && troubles.length === 0 && running.some(isReady)
      safeSince = isSafe ? Math.min(safeSince, now) : Infinity
      // A producer that works in long steps is slow, not gone.
      const slow = troubles.flatMap(({ stepMs = 0, victims }) => (stepMs > 2_500 ? victims : []))
      for (const { replica, id, heardAt } of readers) {
        const isLongAgo = (at: number): boolean => now - at > LONGEST_SILENCE_MS
        if (replica.state !== 'running' || !isLongAgo(Math.max(heardAt, replica.stall.until)))
          continue
        if (slow.every(({ stall }) => isLongAgo(stall.until))) fail(`${replica.id} hangs in ${id}`)
        else excuses.useOnce('streamOfSlowProducer', id)
      }
    },
  }
}
