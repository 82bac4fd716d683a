// A call to an open object beside an `ask` that does the same at the owner of a key.
//   npm run bench -- objects
import type { Round } from './objects/process.ts'
import { startChild } from './support/child.mjs'
import { median, Report, ratio, readFlags, whole } from './support/report.mjs'

const TITLE = 'Objects'
const flags = readFlags(TITLE, {
  objects: [5_000, 'objects that are open at one process'],
  seconds: [0.5, 'length of one measurement'],
  rounds: [7, 'measurements of each kind, in turn'],
})
const program = new URL('objects/process.ts', import.meta.url)
const holder = await startChild(program, ['0'])
const caller = await startChild(program, [String(holder.about)])
const report = new Report(TITLE, flags, {
  setup: 'two processes, by TCP with a key; leases on the peers',
  CPU: 'of both processes, with the renewal of all leases',
})

async function cpuSeconds(): Promise<number> {
  return (await holder.call<number>('cpu')) + (await caller.call<number>('cpu'))
}

/** Microseconds for each call. */
async function measure(round: Round): Promise<Record<'cpu' | 'wall', number>> {
  const before = await cpuSeconds()
  const calls = await caller.call<number>('call', round)
  return { cpu: (((await cpuSeconds()) - before) * 1e6) / calls, wall: (round.forMs * 1e3) / calls }
}

async function compare(inFlight: number, objects: number): Promise<string[]> {
  const round = { inFlight, objects, forMs: flags.seconds * 1_000 }
  const pairs = []
  // The first two pairs only warm up.
  for (let index = -2; index < flags.rounds; index++) {
    const ask = await measure({ ...round, kind: 'ask' })
    const object = await measure({ ...round, kind: 'object' })
    if (index >= 0) pairs.push({ ask, object })
  }
  return [
    `${inFlight} in flight, to ${objects === 1 ? 'one object' : `${whole(objects)} objects`}`,
    median(pairs.map(({ ask }) => ask.wall)).toFixed(1),
    median(pairs.map(({ object }) => object.wall)).toFixed(1),
    ratio(median(pairs.map(({ ask, object }) => object.wall / ask.wall))),
    ratio(median(pairs.map(({ ask, object }) => object.cpu / ask.cpu))),
  ]
}

const openMs = await caller.call<number>('open', { objects: flags.objects })
report.table(['objects opened at once', 'ms'], [[whole(flags.objects), whole(openMs)]])
report.table(
  ['calls', 'ask, µs', 'object, µs', 'time, object ÷ ask', 'CPU, object ÷ ask'],
  [await compare(100, 1), await compare(100, flags.objects), await compare(1, flags.objects)],
)
report.finish()
await Promise.all([holder.end(), caller.end()])
