// One of the processes of topics.suite.ts: it notes what it hears, and publishes when it is told to.
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'hearsay'

const [name, join] = process.argv.slice(2)
const cluster = await joinCluster({
  app: 'topics-check',
  name,
  join: JSON.parse(join),
  logger: false,
})
const topic = cluster.topic('numbers')
/** By who published them. */
const numbers = {}
const gaps = []
let look = () => undefined
topic.on('gap', ({ from }) => {
  gaps.push(from)
  look()
})
topic.subscribe((number, { from }) => {
  numbers[from] ??= []
  numbers[from].push(number)
  look()
})

export const address = () => ({ host: cluster.self.host, port: cluster.self.port })
export const meet = (members) => cluster.ready({ members, timeoutMs: 60_000 })
export const heard = () => ({ numbers, gaps })

/** Evenly over that time. */
export async function publish({ from, to, takesMs }) {
  const startedAt = performance.now()
  for (let number = from; number <= to; number++) {
    await topic.publish(number)
    const aheadMs = (takesMs * (number - from)) / (to - from + 1) - (performance.now() - startedAt)
    if (aheadMs > 10) await sleep(aheadMs)
  }
}

/** Resolves when it has that number of each, and was told of each that is lost. */
export function hears({ last, from, lost = [] }) {
  return new Promise((resolve) => {
    look = () => {
      const isWhole = from.every((each) => numbers[each]?.at(-1) >= last)
      if (isWhole && lost.every((each) => gaps.includes(each))) resolve()
    }
    look()
  })
}
