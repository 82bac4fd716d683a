// One process under measurement. It does what the benchmark says, through the driver of a contender.
import { serve } from '../support/child.mjs'
import { joinWithKey } from '../support/keyed-cluster.ts'
import { nats, redis } from './brokers.ts'
import { floor } from './floor.ts'
import { ANSWER, type Driver, loads, TOPICS } from './loads.ts'

async function hearsay(seedPort: number): Promise<Driver> {
  const cluster = await joinWithKey(seedPort)
  return {
    port: cluster.self.port,
    subscribe: (listener) => {
      for (const topic of TOPICS) cluster.topic(topic).subscribe(listener)
      cluster.handle('get', () => ANSWER)
    },
    publish: (topic, value) => cluster.topic(topic).publish(value),
    ask: () => {
      const [first, second] = cluster.members
      return cluster.ask(first.name === cluster.self.name ? second : first, 'get', 'key')
    },
  }
}

const drivers: Record<string, typeof redis> = { hearsay, redis, nats, floor }
const [port, kind, ...modes] = process.argv.slice(2)
const driver = await drivers[kind](Number(port), modes)
let missing = 0
let arrived: (() => void) | undefined

serve(
  {
    subscribe: ({ isAnswering }: { isAnswering: boolean }) =>
      driver.subscribe(() => {
        if (--missing === 0) arrived?.()
      }, isAnswering),
    receive: ({ calls }: { calls: number }) =>
      new Promise<void>((resolve) => {
        arrived = resolve
        missing += calls
        if (missing === 0) resolve()
      }),
    send: async ({ row }: { row: number }) => {
      const { calls, atOnce, topics, value } = loads[row]
      for (let sent = 0; sent < calls; ) {
        const round: unknown[] = []
        for (const end = sent + atOnce; sent < end; sent++) {
          const result = topics === 0 ? driver.ask() : driver.publish(TOPICS[sent % topics], value)
          if (result instanceof Promise) round.push(result)
        }
        await Promise.all([...round, driver.flush?.()])
      }
    },
  },
  driver.port,
)
