import { join } from 'node:path'
import { createNetwork, type Host, Process, startPostgres } from '../../support/index.ts'

export const STORES = ['PostgreSQL', 'SQLite'] as const

const PROGRAM = join(import.meta.dirname, 'worker.mjs')
const QUEUES = ['mail', 'invoices', 'exports']
/** With `shutDownOnSignal`, without any code, with a signal handler, and with a bare `leave()`. */
const WAYS = ['planned', 'unhandled', 'handled', 'leave'] as const
const WORKERS = 3

interface Report {
  readonly type: 'ready' | 'begin' | 'end'
  readonly lock?: string
  readonly atMs: number
}

interface Worker {
  readonly way: (typeof WAYS)[number]
  readonly host: Host
  readonly locks: readonly string[]
  readonly process: Process<Report>
}

interface Job {
  readonly name: string
  readonly from: number
  readonly until: number | undefined
}

interface Options {
  readonly store: (typeof STORES)[number]
  readonly deploys: number
  readonly leaseMs?: number
}

interface Outcome {
  readonly jobs: number
  /** Jobs that were cut off or ran beside another holder, and wrong exit codes. */
  readonly problems: readonly string[]
  /** The longest time from the end of one job to the beginning of the next under the same lock. */
  readonly longestUnusedMs: number
  readonly longestStopMs: number
}

/** Replaces three busy workers one by one, on hosts with a key. They stop in the four ways in turn. */
export async function runDeploys({ store, deploys, leaseMs }: Options): Promise<Outcome> {
  const network = await createNetwork()
  const postgres = store === 'PostgreSQL' ? await startPostgres() : undefined
  const env = {
    ...network.sharedFile,
    ...(postgres && { HEARSAY_COORDINATOR: postgres.url.replace('127.0.0.1', network.gateway) }),
    HEARSAY_LEASE_MS: leaseMs?.toString(),
  }
  const workers: Worker[] = []
  const problems: string[] = []
  let longestStopMs = 0

  const start = async (host = network.publish([network.host()])[0]): Promise<void> => {
    const way = WAYS[workers.length % WAYS.length]
    const name = `worker ${workers.length + 1} (${way})`
    // With two locks that nobody else wants, the worker has a job running at almost any moment.
    const locks = [...QUEUES, `inbox of ${name}`, `outbox of ${name}`]
    const command = [process.execPath, PROGRAM, way, ...locks]
    const worker = { way, host, locks, process: new Process<Report>(command, { name, host, env }) }
    workers.push(worker)
    await worker.process.event({ type: 'ready' })
    await untilWorking(worker)
  }

  const stop = async ({ way, process }: Worker): Promise<void> => {
    const since = nowMs()
    if (way === 'leave') process.writeLine('leave')
    else process.signal('SIGTERM')
    const code = await process.ended
    longestStopMs = Math.max(longestStopMs, nowMs() - since)
    if (code !== (way === 'unhandled' ? 143 : 0)) problems.push(`${process.name} ends with ${code}`)
  }

  while (workers.length < WORKERS) await start()
  for (let index = 0; index < deploys * WORKERS; index++) {
    const old = workers[index]
    // Deploys take turns: one restarts each worker on its host, and the next starts a new host first.
    const isSurge = Math.floor(index / WORKERS) % 2 === 1
    if (isSurge) await start()
    await stop(old)
    if (!isSurge) await start(old.host)
    await Promise.all(workers.slice(-WORKERS).map(untilWorking))
  }
  // After this, every job that began before the end has had its reports read.
  const endedAt = nowMs()
  await Promise.all(workers.slice(-WORKERS).map(untilWorking))

  let longestUnusedMs = 0
  const allLocks = new Set(workers.flatMap(({ locks }) => locks))
  const histories = Array.from(allLocks, (lock) =>
    jobsUnder(lock, workers).filter(({ from }) => from < endedAt),
  )
  for (const jobs of histories) {
    for (const [index, { name, from, until }] of jobs.entries()) {
      const unusedMs = (jobs.at(index + 1)?.from ?? until ?? from) - (until ?? from)
      if (until === undefined) problems.push(`${name} is cut off`)
      if (unusedMs < 0) problems.push(`${name} runs beside the next one`)
      longestUnusedMs = Math.max(longestUnusedMs, unusedMs)
    }
  }
  return { jobs: histories.flat().length, problems, longestUnusedMs, longestStopMs }
}

/** Waits until the worker has begun a further job under each lock. */
async function untilWorking({ locks, process }: Worker): Promise<void> {
  const since = nowMs()
  for (const queue of locks) {
    await process.event(
      ({ type, lock, atMs }) => type === 'begin' && lock === queue && atMs > since,
    )
  }
}

function jobsUnder(lock: string, workers: readonly Worker[]): Job[] {
  const jobs = workers.flatMap(({ process }) => {
    const reports = process.events.filter((each) => each.lock === lock)
    return reports.flatMap(({ type, atMs }, index) => {
      const next = reports.at(index + 1)
      const until = next?.type === 'end' ? next.atMs : undefined
      return type === 'begin' ? { name: `a job of ${process.name}`, from: atMs, until } : []
    })
  })
  return jobs.sort((one, other) => one.from - other.from)
}

function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6
}
