// One replica of an application that has something of everything that an operator asks about.
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import { joinCluster } from 'hearsay'
import { coordinator } from 'hearsay/node-cron'
import { ExpressStore } from 'hearsay/rate-limit'
import cron from 'node-cron'

const cluster = await joinCluster()
const forever = () => new Promise(() => {})
for (const type of ['join', 'leave', 'fail']) {
  cluster.on(type, ({ member }) => process.send({ type, name: member.name }))
}
cluster.on('rebalance', () => process.send({ type: 'rebalance' }))

cluster.singleton('outbox', ({ signal }) => new Promise((end) => (signal.onabort = end)))
const chats = cluster.objects('chat', {
  open: () => ({ where: () => cluster.self.name, hang: forever }),
  timeoutMs: 1_000,
})
const flags = cluster.map('shop:flags')
cluster.topic('orders').subscribe(() => {})

const app = express()
app.get(
  '/',
  rateLimit({
    windowMs: 600_000,
    limit: 2,
    keyGenerator: () => 'ada',
    store: new ExpressStore('api'),
  }),
)
app.get('/', (_request, response) => response.send('hello'))
// This is the default port of the agent, which the commands must not take for one.
await new Promise((resolve) => app.listen(4001, '127.0.0.1', resolve))

export const name = () => cluster.self.name
export const ready = (members) => cluster.ready({ members, timeoutMs: 60_000 })
export const request = async () => (await fetch('http://127.0.0.1:4001/')).status
export const flag = (key) => flags.get(key)
export const where = (id) => chats.get(id).where()
export const hang = (id) =>
  void chats
    .get(id)
    .hang()
    .catch(() => {})
export const hold = (lock) =>
  new Promise((held) => void cluster.lock(lock, ({ token }) => forever(held(token))))
export const wait = (lock) => void cluster.lock(lock, forever)

export function publish() {
  for (let room = 0; room < 1_100; room++) void cluster.topic(`room ${room}`).publish('bye')
  setInterval(() => cluster.topic('orders').publish('order'), 10)
}

/** Resolves when the job has begun. */
export function schedule(job, outcome) {
  return new Promise((begun) => {
    const work = async () => {
      begun()
      if (outcome === 'failed') throw new Error('The mail server is down.')
      if (outcome === 'running') await forever()
    }
    const options = { name: job, distributed: true, runCoordinator: coordinator, noOverlap: true }
    cron.schedule('* * * * * *', work, { ...options, maxExecutions: 1 })
  })
}
