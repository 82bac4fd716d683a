// A call to an open object beside an `ask` that does the same at the owner of a key.
//   npm run bench -- objects
import type { Round } from './objects/process.ts'
import { startChild } from './support/child.mjs'
import { Report, ratio, readFlags, whole } from './support/report.mjs'
import { newTemporaryFolder } from './support/temporary-folder.ts'
import { inTurns, mean } from './support/turns.ts'

const TITLE = 'Objects'
const WARM_UP_ROUNDS = 20
const flags = readFlags(TITLE, {
  objects: [5_000, 'objects that are open at one process'],
  seconds: [0.2, 'length of one measurement'],
  rounds: [15, 'measurements of each kind, in turn'],
})
const program = new URL('objects/process.ts', import.meta.url)
const env = newTemporaryFolder()
const holder = await startChild(program, ['0'], env)
const caller = await startChild(program, [String(holder.about)], env)
const report = new Report(TITLE, flags, {
  setup: 'two processes, by TCP with a key; leases in the default SQLite file',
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
  const name = `${inFlight} in flight, to ${objects === 1 ? 'one object' : `${whole(objects)} objects`}`
  const round = { inFlight, objects, forMs: flags.seconds * 1_000 }
  const kinds = ['ask', 'object'] as const
  const series = await inTurns(name, kinds, WARM_UP_ROUNDS + flags.rounds, (kind) =>
    measure({ ...round, kind }),
  )
  const [ask, object] = series.map((all) => {
    const rounds = all.slice(WARM_UP_ROUNDS)
    return { wall: mean(rounds.map(({ wall }) => wall)), cpu: mean(rounds.map(({ cpu }) => cpu)) }
  })
  const ratios = [ratio(object.wall / ask.wall), ratio(object.cpu / ask.cpu)]
  return [name, ask.wall.toFixed(1), object.wall.toFixed(1), ...ratios]
}

const openMs = await caller.call<number>('open', { objects: flags.objects })
report.table(['Objects opened at once', 'Time, ms'], [[whole(flags.objects), whole(openMs)]])
report.table(
  ['Calls', '`ask`, µs', 'Object, µs', 'Times the time of `ask`', 'Times its CPU'],
  [await compare(100, 1), await compare(100, flags.objects), await compare(1, flags.objects)],
)
report.finish()
await Promise.all([holder.end(), caller.end()])
