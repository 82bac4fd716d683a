// A counter that everybody may count on, also while some do not reach each other: each member keeps
// its own count, all exchange what they know, and the larger count of a member is the newer one.
//
//   node examples/counter.mjs
//
// The state rides on the exchanges that members have anyway: when one joins, and from time to time
// with one drawn at random (`localState`, `mergeRemoteState`).
import { randomUUID } from 'node:crypto'
import { Memberlist } from '@hearsay/memberlist'

if (process.argv.includes('--help') || process.argv.includes('-h')) {
  console.log('usage: node examples/counter.mjs\nThree members count on one counter.')
  process.exit()
}

class Counter {
  counts = new Map()
  // Each start has a count of its own. Under the member's name, the larger count from before a
  // restart would replace what it has counted since.
  id = randomUUID()

  static async start(name, addresses = []) {
    const counter = new Counter()
    counter.name = name
    counter.list = await Memberlist.create({
      name,
      bind: { host: '127.0.0.1', port: 0 },
      pushPullIntervalMs: 500,
      delegate: {
        localState: () => JSON.stringify([...counter.counts]),
        mergeRemoteState: (state) => counter.merge(JSON.parse(state.toString())),
      },
    })
    if (addresses.length > 0) await counter.list.join(addresses)
    return counter
  }

  get total() {
    return [...this.counts.values()].reduce((sum, count) => sum + count, 0)
  }

  get address() {
    return `127.0.0.1:${this.list.bound.port}`
  }

  increment(by = 1) {
    this.counts.set(this.id, (this.counts.get(this.id) ?? 0) + by)
  }

  merge(others) {
    for (const [id, count] of others) {
      this.counts.set(id, Math.max(count, this.counts.get(id) ?? 0))
    }
  }
}

const one = await Counter.start('one')
one.increment(5)
const two = await Counter.start('two', [one.address])
const three = await Counter.start('three', [one.address])
console.log(`two has ${two.total} from joining`)
two.increment(2)
three.increment(3)

const counters = [one, two, three]
while (counters.some(({ total }) => total !== 10)) {
  await new Promise((resolve) => setTimeout(resolve, 100))
}
for (const { name, total } of counters) console.log(`${name} counts ${total}`)

await three.list.close()
const restarted = await Counter.start('three')
restarted.increment()
await restarted.list.join([one.address])
console.log(`three restarts, counts 1 more, joins, and has ${restarted.total}`)

await Promise.all([one, two, restarted].map(({ list }) => list.close()))
