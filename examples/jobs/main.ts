import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { type Child, start } from '../children.ts'
import { readArguments } from '../command-line.ts'

const usage = `usage: npm run example jobs
Jobs that are shared out, one clock, and what a partition does to both.`
readArguments(usage, {})

const JOBS = 10_000

/** A stand-in for your database. It records each worker's job count, and the clock's ticks. */
const jobs = new Map<string, number>()
let ticks = new Map<string, number>()
const database = createServer(async (request, response) => {
  const chunks: Buffer[] = await request.toArray()
  const { worker, count } = JSON.parse(Buffer.concat(chunks).toString())
  if (request.url === '/jobs') jobs.set(worker, count)
  else ticks.set(worker, (ticks.get(worker) ?? 0) + 1)
  response.end()
})
await once(database.listen(0, '127.0.0.1'), 'listening')
const { port } = database.address() as AddressInfo

function startWorker(name: string, env = {}): Child {
  const DATABASE = `http://127.0.0.1:${port}`
  return start(new URL('worker.ts', import.meta.url), name, { env: { DATABASE, ...env } })
}

const listed = (counts: ReadonlyMap<string, number>): string =>
  [...counts]
    .sort()
    .map(([name, count]) => `${name} ${count}`)
    .join('   ') || 'none'

async function untilShared(workers: number): Promise<void> {
  const sum = (): number => [...jobs.values()].reduce((total, count) => total + count, 0)
  // A worker that is still joining owns no jobs.
  const busy = (): number => [...jobs.values()].filter((count) => count > 0).length
  while (busy() < workers || sum() !== JOBS) await pause(50)
}

async function stop(workers: readonly Child[]): Promise<void> {
  for (const worker of workers) worker.process.kill()
  await Promise.all(workers.map(({ ended }) => ended))
}

/** Finds the workers that tick during the next two seconds. */
async function watchClock(what: string): Promise<void> {
  ticks = new Map()
  await pause(2_000)
  console.log(`${what}\n  ticks: ${listed(ticks)}\n`)
}

const workers = ['a', 'b', 'c'].map((name) => startWorker(name))
await untilShared(3)
console.log(`10,000 jobs for three workers\n  ${listed(jobs)}\n`)
workers.push(startWorker('d'))
await untilShared(4)
console.log(`d joined, and took its share from each of them\n  ${listed(jobs)}\n`)
while (ticks.size === 0) await pause(50)
await watchClock('One of them runs the clock')
await stop(workers)

// No process listens at this address, so each worker is alone, as in a network partition. Both still
// reach the SQLite file that decides who has the clock.
jobs.clear()
ticks = new Map()
const halves = ['left', 'right'].map((name) => startWorker(name, { HEARSAY_JOIN: '127.0.0.1:1' }))
while (ticks.size === 0 || jobs.get('left') !== JOBS || jobs.get('right') !== JOBS) await pause(50)
console.log(`The network is cut in two: each side owns all jobs\n  ${listed(jobs)}\n`)
await watchClock('But only one side has the clock')
await stop(halves)
process.exit()
