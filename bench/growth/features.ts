import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../support/keyed-cluster.ts'

type Step = (cluster: Cluster, size: number) => unknown

/** One of two processes fills the feature. Then a third one joins, and checks what it finds. */
export interface Feature {
  readonly name: string
  /** The size at 1x. */
  readonly size: number
  readonly fill: Step
  readonly check: Step
}

const HOUR_MS = 3_600_000
const TEXT = 'x'.repeat(100)
const LIMIT = { limit: 1, windowMs: HOUR_MS }

export const features: readonly Feature[] = [
  {
    name: 'topics',
    size: 50_000,
    fill: (cluster, size) => listen(cluster, size),
    check: (cluster, size) => publish(cluster, size, size),
  },
  {
    name: 'messages',
    size: 100_000,
    fill: (cluster) => listen(cluster, 1),
    check: (cluster, size) => publish(cluster, size, 1),
  },
  {
    name: 'requests',
    size: 20_000,
    fill: (cluster) => cluster.handle('echo', (data) => data),
    check: (cluster, size) => repeat(size, (n) => cluster.ask({ owner: `${n}` }, 'echo', n)),
  },
  {
    name: 'handlers',
    size: 500,
    fill: (cluster, size) => repeat(size, (n) => cluster.handle(`h${n}`, () => n)),
    check: (cluster, size) => repeat(size, (n) => cluster.ask({ any: true }, `h${n}`, n)),
  },
  {
    name: 'users in a presence',
    size: 5_000,
    fill: (cluster, size) => repeat(size, (n) => cluster.presence('room').track(`u${n}`, { n })),
    check: (cluster, size) => until(() => cluster.presence('room').list().length === size),
  },
  {
    name: 'keys in a map',
    size: 100_000,
    fill: (cluster, size) => repeat(size, (n) => cluster.map('m').set(`k${n}`, TEXT)),
    check: (cluster, size) => until(() => cluster.map('m').size === size),
  },
  {
    name: 'maps',
    size: 100,
    fill: (cluster, size) => repeat(size, (n) => cluster.map(`m${n}`).set('k', TEXT)),
    check: (cluster, size) => repeat(size, (n) => until(() => cluster.map(`m${n}`).size === 1)),
  },
  {
    name: 'keys in a limiter',
    size: 10_000,
    fill: (cluster, size) => repeat(size, (n) => cluster.limiter('l', LIMIT).take(`k${n}`)),
    check: (cluster, size) => repeat(size, (n) => cluster.limiter('l', LIMIT).take(`k${n}`)),
  },
  {
    name: 'claims',
    size: 10_000,
    fill: (cluster, size) => repeat(size, (n) => cluster.claim(`j${n}`, { ttlMs: HOUR_MS })),
    check: async (cluster) => {
      if (await cluster.claim('j0', { ttlMs: HOUR_MS })) throw new Error('A claim was won twice.')
    },
  },
  {
    name: 'singletons',
    size: 100,
    fill: (cluster, size) => repeat(size, (n) => runSingleton(cluster, `s${n}`)),
    check: (cluster) => runSingleton(cluster, 'one more'),
  },
]

/** Resolves when it runs here. */
function runSingleton(cluster: Cluster, name: string): Promise<void> {
  return new Promise((started) => {
    cluster.singleton(name, ({ signal }) => {
      started()
      return new Promise<void>((end) => signal.addEventListener('abort', () => end()))
    })
  })
}

async function listen(cluster: Cluster, topics: number): Promise<void> {
  let received = 0
  const count = (): number => received++
  cluster.handle('received', () => received)
  await repeat(topics, (n) => cluster.topic(`user ${n}`).subscribe(count))
}

async function publish(cluster: Cluster, messages: number, topics: number): Promise<void> {
  await repeat(messages, (n) => cluster.topic(`user ${n % topics}`).publish(n))
  await until(async () => (await cluster.ask({ any: true }, 'received', 0)) === messages)
}

/** Makes 200 calls in a turn, so that a long stall is hearsay's and not this loop's. */
async function repeat(count: number, call: (index: number) => unknown): Promise<void> {
  for (let from = 0; from < count; from += 200) {
    const length = Math.min(200, count - from)
    await Promise.all(Array.from({ length }, (_, index) => call(from + index)))
    await nextTurn()
  }
}

async function until(isDone: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + 120_000
  while (!(await isDone())) {
    if (performance.now() > deadline) throw new Error('Not everything arrived within two minutes.')
    await sleep(100)
  }
}
