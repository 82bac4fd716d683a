// A process that holds counters, or calls them.
import { serve } from '../support/child.mjs'
import { joinWithKey } from '../support/keyed-cluster.ts'

export interface Round {
  readonly kind: 'ask' | 'object'
  readonly inFlight: number
  readonly objects: number
  readonly forMs: number
}

class Counter {
  count = 0

  add(amount: number): number {
    this.count += amount
    return this.count
  }
}

const seedPort = Number(process.argv[2])
const cluster = await joinWithKey(seedPort)
const counters = cluster.objects<Counter>('counter')
if (seedPort === 0) {
  const plain = new Map<string, Counter>()
  cluster.objects('counter', { open: () => new Counter(), idleMs: 600_000 })
  cluster.handle('add', ({ id, amount }: { id: string; amount: number }) => {
    if (!plain.has(id)) plain.set(id, new Counter())
    return plain.get(id)?.add(amount)
  })
} else await cluster.ready({ members: 2 })

/** Returns the number of calls that were answered. */
async function call({ kind, inFlight, objects, forMs }: Round): Promise<number> {
  const ids = Array.from({ length: objects }, (_, index) => `room-${index}`)
  const one =
    kind === 'ask'
      ? (id: string) => cluster.ask({ owner: id }, 'add', { id, amount: 1 })
      : (id: string) => counters.get(id).add(1)
  const endAt = performance.now() + forMs
  let calls = 0
  const loop = async (): Promise<void> => {
    while (performance.now() < endAt) await one(ids[calls++ % objects])
  }
  await Promise.all(Array.from({ length: inFlight }, loop))
  return calls
}

/** Returns how many milliseconds it took. */
async function open({ objects }: Round): Promise<number> {
  const since = performance.now()
  await Promise.all(Array.from({ length: objects }, (_, id) => counters.get(`room-${id}`).add(1)))
  return performance.now() - since
}

serve({ call, open }, cluster.self.port)
