// The application on each host. The scenario calls its commands, and records its events.
import { once } from 'node:events'
import { type Cluster, joinCluster } from 'hearsay'
import { type EventType, JOB_MS } from './history.ts'

const ttlMs = 600_000
const BATCH = 500

let cluster: Cluster

function note(type: EventType, detail = ''): void {
  process.send?.({ event: { at: Date.now(), type, detail } })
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

const commands = {
  async join(): Promise<void> {
    cluster = await joinCluster({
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
  },
  self: () => cluster.self,
  health: () => cluster.health(),
  claim: (name: string) => cluster.claim(name, { ttlMs }),
  /** How many members answer a request, including this one. */
  async reachable(): Promise<number> {
    const answers = cluster.members.map((member) =>
      cluster.ask(member, 'echo', null, { timeoutMs: 2_000 }),
    )
    return (await Promise.allSettled(answers)).filter(({ status }) => status === 'fulfilled').length
  },
  async claimMany(count: number): Promise<number> {
    let won = 0
    for (let first = 0; first < count; first += BATCH) {
      const claims = Array.from({ length: BATCH }, (_, index) =>
        cluster.claim(`hook ${first + index}`, { ttlMs }),
      )
      won += (await Promise.all(claims)).filter(Boolean).length
    }
    return won
  },
  async fillMap(keys: number): Promise<void> {
    const map = cluster.map('carts')
    await Promise.all(
      Array.from({ length: keys }, (_, key) => map.set(`${key}`, 'x'.repeat(10_000))),
    )
  },
  mapSize: () => cluster.map('carts').size,
}

export type Commands = typeof commands

interface Call {
  readonly id: number
  readonly command: keyof Commands
  readonly argument: never
}

process.on('message', ({ id, command, argument }: Call) => {
  new Promise((resolve) => resolve(commands[command](argument))).then(
    (value) => process.send?.({ id, value }),
    (error: unknown) => process.send?.({ id, error: String(error) }),
  )
})
