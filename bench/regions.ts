// How long a limiter's take waits between regions, with and without reserves. It runs in virtual
// time, so the figures are the same on every machine.
//   npm run bench -- regions
//   npm run bench -- regions --roundtrip 200
import { Deployment } from '../packages/toolkit/src/testing/deployment.ts'
import { progress, Report, readFlags, whole } from './support/report.mjs'

const TITLE = 'A limiter between regions'
const PROCESSES = 3
const WINDOW_MS = 60_000
const WINDOWS = 2
const flags = readFlags(TITLE, { roundtrip: [80, 'milliseconds between any two processes'] })
const report = new Report(TITLE, flags, {
  setup: `${PROCESSES} processes run with a simulated clock and network. A round trip between any two of them takes ${flags.roundtrip} ms`,
  load: `the processes take turns checking the rate limit of the same key, at even intervals. A run lasts for ${WINDOWS} one-minute windows`,
})
const rows: string[][] = []
for (const [limit, takes] of [
  [100, 10],
  [100, 50],
  [1_000, 500],
  [10_000, 5_000],
  [10_000, 9_500],
]) {
  const name = `${whole(takes)} of ${whole(limit)}`
  progress(`${name} takes`)
  rows.push([name, ...(await measure(limit, takes, true)), ...(await measure(limit, takes, false))])
}
const columns = ['takes that wait', 'mean wait, ms']
const head = ['Exact', 'With reserves'].flatMap((kind) => columns.map((each) => `${kind}: ${each}`))
report.table(['Takes in a window', ...head], rows)
report.finish()

async function measure(limit: number, takes: number, exact: boolean): Promise<string[]> {
  const world = new Deployment(1, flags.roundtrip / 2)
  const limiters = []
  while (limiters.length < PROCESSES) {
    const { cluster } = await world.join()
    limiters.push(cluster.limiter('api', { limit, windowMs: WINDOW_MS, exact }))
  }
  await world.advance(5_000)
  const waits: Promise<number>[] = []
  while (waits.length < WINDOWS * takes) {
    const askedAt = world.now
    const taking = limiters[waits.length % PROCESSES].take('tenant')
    waits.push(
      taking.then(({ allowed }) => {
        if (!allowed) throw new Error(`A take was refused, at ${takes} of ${limit}.`)
        return world.now - askedAt
      }),
    )
    await world.advance(WINDOW_MS / takes)
  }
  const waitsMs = await Promise.all(waits)
  await world[Symbol.asyncDispose]()
  const waiting = waitsMs.filter((ms) => ms > 0).length / waitsMs.length
  const meanMs = waitsMs.reduce((sum, ms) => sum + ms) / waitsMs.length
  return [`${(100 * waiting).toFixed(1)} %`, meanMs.toFixed(1)]
}
