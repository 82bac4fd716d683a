// One of several identical workers. Each runs the jobs that it owns, and one runs the clock.
import { setTimeout as pause } from 'node:timers/promises'
import { joinCluster } from 'hearsay'

const JOBS = 10_000
const TICK_MS = 100

const cluster = await joinCluster()
const { DATABASE = '' } = process.env

async function tell(path: string, body: object): Promise<void> {
  const worker = cluster.self.name
  const request = { method: 'POST', body: JSON.stringify({ worker, ...body }) }
  await fetch(DATABASE + path, request)
}

/** Jobs are rows of your database. Here they are numbers. */
async function countOwn(): Promise<void> {
  const own = Array.from({ length: JOBS }, (_, job) => `job-${job}`).filter((job) =>
    cluster.owns(job),
  )
  await tell('/jobs', { count: own.length })
}
cluster.on('rebalance', countOwn)
await countOwn()

/** On one machine, a SQLite file decides who runs the clock. Several hosts need a coordinator. */
cluster.singleton('clock', async ({ signal }) => {
  while (!signal.aborted) {
    await tell('/ticks', {})
    await pause(TICK_MS)
  }
})
