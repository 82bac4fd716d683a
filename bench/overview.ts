// How long overview() blocks a process that holds as many objects and locks as it may.
//   npm run bench -- overview
import { readFileSync } from 'node:fs'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { median, progress, Report, readFlags, whole } from './support/report.mjs'
import { newTemporaryFolder } from './support/temporary-folder.ts'

const TITLE = 'Overview'
const flags = readFlags(TITLE, {
  objects: [10_000, 'open objects'],
  locks: [5_000, 'held locks, each with one waiting call'],
  rounds: [15, 'measurements of each case'],
})
const report = new Report(TITLE, flags, {
  setup: `${whole(flags.objects)} open objects, and ${whole(flags.locks)} held locks with a waiting call each`,
  figures: `the longest turn of the event loop, in CPU time of the main thread, over ${flags.rounds} rounds`,
})

Object.assign(process.env, newTemporaryFolder())
const cluster = await joinCluster({ app: 'bench', join: [], logger: false, leaseMs: 60_000 })
const carts = cluster.objects('cart', { open: () => ({ touch: () => true }), idleMs: 3_600_000 })
const forever = new Promise<never>(() => undefined)

async function inBatches(count: number, task: (index: number) => Promise<unknown>): Promise<void> {
  for (let first = 0; first < count; first += 250) {
    const size = Math.min(250, count - first)
    await Promise.all(Array.from({ length: size }, (_, index) => task(first + index)))
  }
}

function hold(index: number): Promise<void> {
  return new Promise((held) => {
    const work = (): Promise<never> => {
      held()
      return forever
    }
    for (let call = 0; call < 2; call++) void cluster.lock(`invoice:${index}`, work)
  })
}

/** The main thread's processor time on Linux, which other programs and threads do not lengthen. */
function threadMs(): number {
  return Number.parseInt(readFileSync('/proc/thread-self/schedstat', 'utf8'), 10) / 1e6
}

async function longestTurnMs(task: Promise<unknown>): Promise<number> {
  const state = { isDone: false }
  void task.then(() => (state.isDone = true))
  let longest = 0
  while (!state.isDone) {
    const before = threadMs()
    await nextTurn()
    longest = Math.max(longest, threadMs() - before)
  }
  return longest
}

await inBatches(flags.objects, (index) => carts.get(`user-${index}`).touch())
await inBatches(flags.locks, hold)

// The process asks itself, so it does both halves: it answers, and it merges the answer.
// The row without callers shows what renewing the leases and collecting garbage take anyway.
const rows: string[][] = []
for (const [title, limit, callers] of [
  ['None, for half a second', 0, 0],
  ['One, with the default `limit`', 1_000, 1],
  ['One, with a `limit` of 5,000', 5_000, 1],
  ['Twenty at once', 1_000, 20],
] as const) {
  progress(title)
  const turns: number[] = []
  for (let round = 0; round < flags.rounds; round++) {
    const asking = Array.from({ length: callers }, () =>
      cluster.overview({ limit, timeoutMs: 60_000 }),
    )
    turns.push(await longestTurnMs(callers === 0 ? sleep(500) : Promise.all(asking)))
  }
  rows.push([title, whole(median(turns)), whole(Math.max(...turns))])
}
report.table(['Calls', 'Longest turn, median ms', 'Worst, ms'], rows)
report.finish()
process.exit(0)
