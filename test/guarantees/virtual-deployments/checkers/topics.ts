import type { Replica } from '../fleet.ts'
import { allowing, type Checker, type Context } from './checker.ts'

type Message = readonly [publisher: string, number: number]

/** What one subscriber has of one publisher. */
interface Stream {
  readonly name: string
  readonly last: number
  hasGap: boolean
}

/** A subscriber gets the messages of a publisher once and in order, or is told of a gap. */
export function topics(context: Context): Checker {
  const { fleet, fail } = context
  const published = new Map<string, number>()
  const streams = new Map<Replica, Map<string, Stream>>()

  const publish = ({ id, cluster }: Replica): Promise<unknown> => {
    const number = (published.get(id) ?? 0) + 1
    published.set(id, number)
    return cluster.topic<Message>('news').publish([id, number]).catch(allowing(context))
  }

  const attach = (replica: Replica): void => {
    const heard = new Map<string, Stream>()
    streams.set(replica, heard)
    const topic = replica.cluster.topic<Message>('news')
    topic.subscribe(([publisher, number], { from }) => {
      const { last = number - 1, hasGap = false } = heard.get(publisher) ?? {}
      if (number <= last || (number > last + 1 && !hasGap)) {
        fail(`${replica.id} got message ${number} of ${publisher} after message ${last}`)
      }
      heard.set(publisher, { name: from, last: number, hasGap: false })
    })
    topic.on('gap', ({ from, reason }) => {
      fleet.log(replica.id, `is told of a gap from ${from}: ${reason}`)
      for (const stream of heard.values()) stream.hasGap ||= stream.name === from
    })
    fleet.repeat(replica, 1_500, () => publish(replica))
  }

  const unsettled = (): string | undefined => {
    for (const replica of fleet.running) {
      for (const [publisher, { last, hasGap }] of streams.get(replica) ?? []) {
        if (hasGap || last === published.get(publisher)) continue
        return `${replica.id} has neither message ${last + 1} of ${publisher} nor a gap`
      }
    }
    return undefined
  }

  const probe = async (): Promise<void> => {
    const { running } = fleet
    await Promise.all(running.map(publish))
    await fleet.world.advance(100)
    for (const replica of running) {
      const heard = streams.get(replica)
      // From here on, `unsettled` also notices a publisher of which nothing ever arrives.
      for (const { id, process } of running) {
        const last = (published.get(id) ?? 0) - 1
        if (heard?.has(id) === false) heard.set(id, { name: process.name, last, hasGap: false })
      }
    }
    for (let tries = 0; tries < 30 && unsettled() !== undefined; tries++)
      await fleet.world.advance(1_000)
    const missing = unsettled()
    if (missing !== undefined) fail(missing)
  }
  return { attach, unsettled, probe }
}
