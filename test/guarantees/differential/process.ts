// One real process of a program. Arguments: its number, and for Redis the folder of ioredis and a URL.
import { createRequire } from 'node:module'
import { setImmediate } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { hearsayClient, nameOf } from './hearsay-client.ts'
import { PROCESSES, type Step } from './program.ts'
import { type Redis, redisClient } from './redis-client.ts'
import { type Client, Runner } from './runner.ts'

const [number, folder, url] = process.argv.slice(2)
const self = Number(number)
const time = {
  work: (ms: number) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  nextTurn: () => setImmediate(),
}

async function connect(): Promise<Client> {
  if (process.argv.length > 3) {
    const IoRedis = createRequire(`${folder}/`)('ioredis') as new (url: string) => Redis
    return redisClient(() => new IoRedis(url), self, time)
  }
  const cluster = await joinCluster({ name: nameOf(self) })
  const client = hearsayClient(cluster, time)
  await cluster.ready({ members: PROCESSES, timeoutMs: 60_000 })
  return client
}

const client = await connect()
let runner: Runner

export function start(seed: number) {
  runner = new Runner(client, self, seed)
  return runner.start()
}

export const run = (phase: number, steps: readonly Step[]) => runner.run(phase, steps)
export const report = () => runner.report()
export const stop = () => runner.stop()
