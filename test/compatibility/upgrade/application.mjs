// An application that uses the toolkit of the given checkout, and prints what happens as JSON lines.
import { channel } from 'node:diagnostics_channel'
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { useObjects, useStreams } from './objects-and-streams.mjs'

const { checkout, name, join, postgresUrl, mayDiffer } = JSON.parse(process.argv[2])
const load = createRequire(`${checkout}/packages/toolkit/package.json`)
const { joinCluster } = load('hearsay')
const report = (type, fields) => console.log(JSON.stringify({ type, ...fields }))
const nowMs = () => Number(process.hrtime.bigint()) / 1e6
const JOB_MS = 200

// Some calls carry trace headers, so that both releases meet calls with and without them.
let calls = 0
for (const call of ['publish', 'ask']) {
  channel(`tracing:hearsay:${call}:start`).subscribe(({ headers }) => {
    if (calls++ % 3 === 0) headers.traceparent = String(calls)
  })
}

const logger = { info: console.error, warn: console.error }
const bind = { host: '127.0.0.1', port: 0 }
const coordinator = postgresUrl && { coordinator: load('hearsay/postgres').postgres(postgresUrl) }
const cluster = await joinCluster({ app: 'shop', name, join, bind, logger, ...coordinator })
const map = cluster.map('orders')
const topic = cluster.topic('news')
const other = cluster.topic('other')
other.subscribe(() => undefined)
const room = cluster.presence('room')
topic.on('gap', ({ from }) => report('gap', { from }))
topic.subscribe((number, { from }) => report('heard', { from, number }))
report('subscribed')
room.track(name, {})
cluster.handle('name', () => name)
cluster.singleton('outbox', async ({ signal }) => {
  // The time is read before the signal, so a pause between the two cannot lengthen the run.
  for (let sinceMs = nowMs(), untilMs = sinceMs; !signal.aborted; untilMs = nowMs()) {
    report('singleton', { sinceMs, untilMs })
    await sleep(20)
  }
})

export const gossip = () => `127.0.0.1:${cluster.self.port}`
// On a busy machine, `joinCluster` resolves while the process is still joining.
export const ready = () => cluster.ready({ members: 1, timeoutMs: 90_000 })
export const contents = () => Object.fromEntries(map.entries())

let isStopping = false
process.on('SIGTERM', () => {
  isStopping = true
})
// After SIGTERM it must end by itself, since nothing is left to do.
process.channel.unref()

async function repeat(everyMs, work) {
  for (let number = 1; !isStopping; number++) {
    await work(number)
    await sleep(everyMs)
  }
}

async function claim(job) {
  const key = `job ${job}`
  const isWon = await cluster.claim(key, { ttlMs: 3_600_000 })
  report(isWon ? 'claimed' : 'refused', { key })
}

// In a rollback no process gets the lock, and a call without a limit would keep this one from ending.
const lockOptions = mayDiffer ? { timeoutMs: 3_000 } : {}

async function holdLock({ signal, token }) {
  const sinceMs = nowMs()
  await sleep(10)
  const untilMs = nowMs()
  if (!signal.aborted) report('locked', { sinceMs, untilMs, token: String(token) })
}

/** A starved process may lose a lease or wait too long, and one that leaves gets no lock. */
function tolerate(error) {
  const isClosed = error.code === 'ERR_CLOSED' && isStopping
  if (!isClosed && !['ERR_LEASE_LOST', 'ERR_TIMEOUT'].includes(error.code)) throw error
  console.error(error.message)
}

const application = { cluster, report, nowMs, repeat, tolerate, isStopping: () => isStopping }
void Promise.all([
  useObjects(application),
  useStreams(application),
  repeat(0, async () => {
    // All processes wake together, as with cron.
    await sleep(JOB_MS - (Date.now() % JOB_MS))
    await claim(Math.round(Date.now() / JOB_MS))
  }),
  // Earlier processes won these, so the claims must have been handed on from release to release.
  repeat(50, claim),
  repeat(20, () => cluster.lock('ledger', holdLock, lockOptions).catch(tolerate)),
  // One turn has messages of several topics, since they may share a frame.
  repeat(40, async (round) => {
    const number = 2 * round
    const sent = [topic.publish(number - 1), other.publish(Buffer.from([1])), topic.publish(number)]
    await Promise.all(sent)
    report('published', { number })
  }),
  repeat(100, async (number) => {
    const key = `${name}-${number}`
    await map.set(key, key)
    report('stored', { key })
    if (number % 3 !== 0) return
    report('deleting', { key })
    await map.delete(key)
    report('deleted', { key })
  }),
  repeat(200, async () => {
    for (const { code, message } of cluster.health().reasons) {
      if (code === 'coordinator-differs' && !mayDiffer) throw new Error(message)
    }
    for (const { key } of room.list()) report('present', { from: key })
    for (const member of cluster.members) {
      // A request to a process that is just starting or stopping may fail.
      const from = await cluster.ask(member, 'name').catch(() => undefined)
      if (from !== undefined) report('answered', { from })
    }
  }),
])
