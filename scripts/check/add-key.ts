// Adds a key to a running cluster by the three rolling restarts of docs/operations/security.md, on real sockets.
// Meanwhile every request must be answered, every message arrive, and every claim have one winner.
//   node --import ./scripts/typescript.mjs scripts/check/add-key.ts
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import {
  type Cluster,
  type JoinClusterOptions,
  joinCluster,
} from '../../packages/toolkit/src/index.ts'

const PATIENCE_MS = 60_000
/** The default file keeps an application's claims, so each run has another name. */
const app = `add-key-${randomBytes(4).toString('hex')}`
const key = randomBytes(32).toString('base64')
const steps: JoinClusterOptions[] = [
  { key, settings: { gossipVerifyIncoming: false, gossipVerifyOutgoing: false } },
  { key, settings: { gossipVerifyIncoming: false } },
  { key },
]
const events = new EventEmitter().setMaxListeners(0)
const running: Cluster[] = []
let started = 0
let rounds = 0

for (let count = 0; count < 3; count++) await start({})
const load = keepWorking()
for (const options of steps) {
  for (let count = 0; count < 3; count++) {
    await start(options)
    await wholeRound()
    const oldest = running.shift()
    await wholeRound()
    await oldest?.leave()
  }
}
await wholeRound()
const last = running.splice(0)
await load
await Promise.all(last.map((cluster) => cluster.leave()))
console.log(`The key was added during ${rounds} rounds of requests, messages and claims.`)

async function start(options: JoinClusterOptions): Promise<void> {
  const name = `member-${++started}`
  const join = running.map(({ self }) => self)
  const bind = { host: '127.0.0.1', port: 0 }
  const cluster = await joinCluster({
    ...options,
    app,
    name,
    join,
    bind,
    thread: false,
    logger: false,
  })
  cluster.handle('name', () => name)
  cluster
    .topic<number>('round')
    .subscribe((round, { from }) => events.emit(`${from} ${name} ${round}`))
  for (const other of running) {
    while (!knows(other, cluster) || !knows(cluster, other)) await nextTurn()
    // The answer shows that the subscription, which went ahead on the same link, has arrived.
    await cluster.ask(other.self.name, 'name', 0, { timeoutMs: PATIENCE_MS })
  }
  running.push(cluster)
}

function knows(one: Cluster, other: Cluster): boolean {
  assert.ok(performance.now() < 5 * PATIENCE_MS, 'The members did not meet.')
  return one.members.some(({ name }) => name === other.self.name)
}

/** Resolves when a round has both begun and ended. */
async function wholeRound(): Promise<void> {
  await once(events, 'round')
  await once(events, 'round')
}

async function keepWorking(): Promise<void> {
  for (; running.length > 0; rounds++) {
    const claims = running.map((each) => each.claim(`job ${rounds}`, { ttlMs: 10 * PATIENCE_MS }))
    const exchanges = running.flatMap((from) => running.map((to) => exchange(from, to.self.name)))
    await Promise.all([...exchanges, ...running.map((each) => each.topic('round').publish(rounds))])
    assert.equal((await Promise.all(claims)).filter(Boolean).length, 1, `winners of job ${rounds}`)
    events.emit('round')
  }
}

async function exchange(from: Cluster, to: string): Promise<void> {
  const signal = AbortSignal.timeout(PATIENCE_MS)
  const arrived = once(events, `${from.self.name} ${to} ${rounds}`, { signal })
  assert.equal(await from.ask(to, 'name', 0, { timeoutMs: PATIENCE_MS }), to)
  await arrived
}
