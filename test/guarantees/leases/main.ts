// Searches all schedules of the lease protocol, and of locks on a coordinator, with up to `depth` faults.
//   npm run leases -- [--depth 1] [--with NAME]
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { lockScenarios, searchLocks } from './coordinator-search.ts'
import { scenarios } from './scenarios.ts'
import { type Result, search } from './search.ts'

const { values } = parseArgs({ options: { depth: { type: 'string' }, with: { type: 'string' } } })
const depth = Number(values.depth ?? 1)
if (!Number.isSafeInteger(depth) || depth < 0) {
  console.error('--depth takes a whole number from 0 on.')
  process.exit(2)
}
const searches = [
  ...scenarios.map((each) => ({ name: each.name, run: () => search(each, depth) })),
  ...lockScenarios.map((each) => ({ name: each.name, run: () => searchLocks(each, depth) })),
]

async function report(index: number): Promise<void> {
  const worker = new Worker(import.meta.filename, {
    argv: process.argv.slice(2),
    workerData: index,
  })
  const [{ schedules, counterexample }] = (await once(worker, 'message')) as [Result]
  console.log(
    `${searches[index].name}: ${schedules} schedules, ${counterexample ?? 'no violation'}`,
  )
  if (counterexample !== undefined) process.exitCode = 1
}

if (isMainThread) {
  // Depth 2 takes hours of processor time, so every core takes searches from this queue.
  const queue = searches.keys().filter((index) => searches[index].name.includes(values.with ?? ''))
  const work = async (): Promise<void> => {
    for (const index of queue) await report(index)
  }
  await Promise.all(Array.from({ length: availableParallelism() }, work))
} else parentPort?.postMessage(await searches[workerData as number].run())
