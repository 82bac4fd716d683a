// An application with the toolkit of the given checkout. All its settings come from the environment.
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import type * as Hearsay from 'hearsay'
import type { Report } from '../history.ts'
import type { Write } from './ledger.ts'

const JOB_MS = 500
const HOUR_MS = 3_600_000
/** The manual promises that a lease survives a blocked event loop for this long. */
const STALL_MS = 2_500

const load = createRequire(`${process.argv[2]}/packages/toolkit/package.json`)
const cluster = await (load('hearsay') as typeof Hearsay).joinCluster()
const orders = cluster.map<string>('orders')
cluster.shutDownOnSignal([])

const report = (event: Report | { type: 'stalled' | 'lost' }) => console.log(JSON.stringify(event))
const nowMs = () => Number(process.hrtime.bigint()) / 1e6
const isLeaving = () => cluster.health().status === 'leaving'

export const isReady = () => cluster.health().ready
export const codes = () => cluster.health().reasons.map(({ code }) => code)
export const contents = () => Object.fromEntries(orders.entries())
export const claim = (key: string) => cluster.claim(key, { ttlMs: HOUR_MS, timeoutMs: 60_000 })

export async function write({ key, value, ...options }: Write): Promise<void> {
  await (value === undefined ? orders.delete(key) : orders.set(key, value, options))
}

/**
 * Reports again and again for how long the process has held a lease, so that a killed holder counts
 * too. A process that the machine has starved may wake without its lease, before the signal says so.
 * The interval therefore ends with the last report before such a stall.
 */
async function hold(signal: AbortSignal, forMs: number, tell: (held: Interval) => void) {
  const sinceMs = nowMs()
  for (let untilMs = sinceMs; !signal.aborted && untilMs < sinceMs + forMs;) {
    tell({ sinceMs, untilMs })
    await sleep(20)
    const wokeMs = nowMs()
    if (wokeMs > untilMs + STALL_MS) return report({ type: 'stalled' })
    untilMs = wokeMs
  }
}
type Interval = Record<'sinceMs' | 'untilMs', number>

cluster.singleton('outbox', async ({ signal }) => {
  while (!signal.aborted) {
    await hold(signal, HOUR_MS, (held) => report({ type: 'singleton', ...held }))
    await sleep(20)
  }
})

// Every process tries every job when it is due, as with cron.
function scheduleJob(): void {
  const job = Math.floor(Date.now() / JOB_MS) + 1
  const key = `job ${job}`
  const runJob = async () => {
    if (isLeaving()) return
    scheduleJob()
    if (await cluster.claim(key, { ttlMs: HOUR_MS })) report({ type: 'claimed', key })
  }
  setTimeout(() => void runJob(), job * JOB_MS - Date.now())
}
scheduleJob()

async function takeLocks(): Promise<void> {
  for (let number = 1; !isLeaving(); number++) {
    // Some holders are slow, so that a process often starts or stops while the lock is held.
    const forMs = number % 4 === 0 ? 1_000 : 50
    try {
      await cluster.lock('ledger', ({ signal, token }) =>
        hold(signal, forMs, (held) => report({ type: 'locked', ...held, token: `${token}` })),
      )
    } catch (error) {
      const { code } = error as Hearsay.HearsayError
      if (code === 'ERR_LEASE_LOST') report({ type: 'lost' })
      else if (code !== 'ERR_CLOSED' || !isLeaving()) throw error
    }
  }
}
void takeLocks()
