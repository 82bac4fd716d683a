// The application on each host. The scenario calls its exports, and records its events.
import { once } from 'node:events'
import { joinCluster } from 'hearsay'
import { type EventType, JOB_MS } from './history.ts'

const ttlMs = 600_000
const BATCH = 500

function note(type: EventType, detail = ''): void {
  process.send?.({ at: Date.now(), type, detail })
}

/** As with cron, all processes try the same job at the same time. */
function scheduleJob(job: number): void {
  const run = async (): Promise<void> => {
    if (cluster.health().status === 'leaving') return
    scheduleJob(job + 1)
    note('tried', `${job}`)
    if (await cluster.claim(`job ${job}`, { ttlMs })) note('won', `${job}`)
  }
  const report = (error: unknown): void => note('warning', String(error))
  setTimeout(() => void run().catch(report), Math.max(0, job * JOB_MS - Date.now()))
}

const cluster = await joinCluster({
  logger: { info: (text) => note('info', text), warn: (text) => note('warning', text) },
})
for (const type of ['join', 'leave', 'fail'] as const)
  cluster.on(type, ({ member }) => note(type, member.name))
cluster.handle('echo', () => true)
cluster.singleton('leader', async ({ signal }) => {
  note('leads')
  signal.addEventListener('abort', () => note('resigns'))
  await once(signal, 'abort')
})
scheduleJob(Math.ceil(Date.now() / JOB_MS))

export const self = () => cluster.self
export const health = () => cluster.health()
export const claim = (name: string) => cluster.claim(name, { ttlMs })
export const mapSize = () => cluster.map('carts').size

/** How many members answer a request, including this one. */
export async function reachable(): Promise<number> {
  const answers = cluster.members.map((member) =>
    cluster.ask(member, 'echo', null, { timeoutMs: 2_000 }),
  )
  return (await Promise.allSettled(answers)).filter(({ status }) => status === 'fulfilled').length
}

export async function claimMany(count: number): Promise<number> {
  let won = 0
  for (let first = 0; first < count; first += BATCH) {
    const claims = Array.from({ length: BATCH }, (_, index) => claim(`hook ${first + index}`))
    won += (await Promise.all(claims)).filter(Boolean).length
  }
  return won
}

export async function fillMap(keys: number): Promise<void> {
  const map = cluster.map('carts')
  await Promise.all(Array.from({ length: keys }, (_, key) => map.set(`${key}`, 'x'.repeat(10_000))))
}
