// An application that uses the toolkit of the given checkout, and prints what happens as JSON lines.
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'

const [checkout, name, ...join] = process.argv.slice(2)
const { joinCluster } = createRequire(import.meta.url)(`${checkout}/packages/toolkit`)
const report = (type, fields) => console.log(JSON.stringify({ type, ...fields }))
const nowMs = () => Number(process.hrtime.bigint()) / 1e6
const JOB_MS = 200

const logger = { info: console.error, warn: console.error }
const bind = { host: '127.0.0.1', port: 0 }
const cluster = await joinCluster({ app: 'shop', name, join, bind, logger })
const map = cluster.map('orders')
const topic = cluster.topic('news')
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
  if (await cluster.claim(key, { ttlMs: 3_600_000 })) report('claimed', { key })
}

void Promise.all([
  repeat(0, async () => {
    // All processes wake together, as with cron.
    await sleep(JOB_MS - (Date.now() % JOB_MS))
    await claim(Math.round(Date.now() / JOB_MS))
  }),
  // Earlier processes won these, so the claims must have been handed on from release to release.
  repeat(50, claim),
  repeat(20, async (number) => {
    await topic.publish(number)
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
    for (const { key } of room.list()) report('present', { from: key })
    for (const member of cluster.members) {
      // A request to a process that is just starting or stopping may fail.
      const from = await cluster.ask(member, 'name').catch(() => undefined)
      if (from !== undefined) report('answered', { from })
    }
  }),
])
