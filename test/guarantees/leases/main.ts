// Searches all schedules of locks on a coordinator with up to `depth` faults.
//   npm run leases -- [--depth 1] [--with NAME]
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { lockScenarios, type Result, searchLocks } from './coordinator-search.ts'

const { values } = parseArgs({ options: { depth: { type: 'string' }, with: { type: 'string' } } })
const depth = Number(values.depth ?? 1)
if (!Number.isSafeInteger(depth) || depth < 0) {
  console.error('--depth takes a whole number from 0 on.')
  process.exit(2)
}

async function report(index: number): Promise<void> {
  const worker = new Worker(import.meta.filename, {
    argv: process.argv.slice(2),
    workerData: index,
  })
  const [{ schedules, counterexample }] = (await once(worker, 'message')) as [Result]
  console.log(
    `${lockScenarios[index].name}: ${schedules} schedules, ${counterexample ?? 'no violation'}`,
  )
  if (counterexample !== undefined) process.exitCode = 1
}

if (isMainThread) {
  // Depth 2 takes long, so every core takes searches from this queue.
  const queue = lockScenarios
    .keys()
    .filter((index) => lockScenarios[index].name.includes(values.with ?? ''))
  const work = async (): Promise<void> => {
    for (const index of queue) await report(index)
  }
  await Promise.all(Array.from({ length: availableParallelism() }, work))
} else parentPort?.postMessage(await searchLocks(lockScenarios[workerData as number], depth))
