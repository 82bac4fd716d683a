// Like holder.mjs, for MySQL and MongoDB. It also fences, and runs jobs of node-cron.
import { once } from 'node:events'
import { createRequire } from 'node:module'

const { checkout, url, name } = JSON.parse(process.argv[2])
const load = createRequire(`${checkout}/packages/toolkit/package.json`)
const engine = url.startsWith('mongodb') ? 'mongodb' : 'mysql'
const { [engine]: coordinatorOf, fence } = load(`hearsay/${engine}`)
const coordinator = coordinatorOf(url, { leaseMs: 3_600_000 })
const bind = { host: '127.0.0.1', port: 0 }
const cluster = await load('hearsay').joinCluster({ app: 'café', name, bind, coordinator })
const cron = load('hearsay/node-cron').createCoordinator({ cluster })
const releases = new Map()

export const members = () => cluster.members.map((each) => each.name).sort()
export const reasons = () => cluster.health().reasons.map(({ code }) => code)
export const claim = (key, ttlMs = 60_000) => cluster.claim(key, { ttlMs })
export const tryLock = (lock) => cluster.lock(lock, ({ token }) => token, { ifAvailable: true })
export const release = (lock) => releases.get(lock)()
export const jobs = async () => (await cluster.overview()).jobs

export async function record() {
  const connection = await coordinator.connect({ app: 'café', warn: console.warn })
  return await connection.registry.read(AbortSignal.timeout(60_000)).finally(connection.close)
}

export async function runJob(key, ttlMs = 60_000) {
  const isOwn = await cron.shouldRun(key, ttlMs)
  if (isOwn) await cron.onComplete(key)
  return isOwn
}

/** Commits one fenced transaction, and keeps the lock until `release`. Gives the token. */
export function holdLock(lock) {
  return new Promise((resolve, reject) => {
    const work = async (lease) => {
      await (engine === 'mysql' ? fenceMysql : fenceMongodb)(lease)
      resolve(lease.token)
      await new Promise((end) => releases.set(lock, end))
    }
    cluster.lock(lock, work).catch(reject)
  })
}

export function singleton(job) {
  cluster.singleton(job, ({ signal }) => {
    process.send({ type: 'running', name: job })
    return once(signal, 'abort')
  })
}

async function fenceMysql(lease) {
  const connection = await load('mysql2/promise').createConnection(url)
  await connection.beginTransaction()
  await fence(connection, lease)
  await connection.commit()
  await connection.end()
}

async function fenceMongodb(lease) {
  const client = await load('mongodb').MongoClient.connect(url)
  await client.withSession((session) => session.withTransaction(() => fence(session, lease)))
  await client.close()
}
