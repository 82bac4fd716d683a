// The latency of single calls beside Redis and NATS, at one rate that all of them can carry.
//   npm run bench -- calls
//   npm run bench -- calls --rate 2000 --row 3
import { nowMs } from './support/child.mjs'
import { installPeers } from './support/peers.mjs'
import { median, percentile, progress, Report, readFlags, whole } from './support/report.mjs'
import { compare } from './support/turns.ts'
import { type Contender, startContenders } from './throughput/contenders.ts'
import type { SingleCall } from './throughput/loads.ts'

const TITLE = 'Latency of single calls'
const NAMES = ['hearsay', 'Redis', 'Redis again', 'NATS'] as const
/** A sleep ends up to this late, so the rest of a wait is spent spinning. */
const SPIN_MS = 0.15
/** The compiler needs more calls than the measured rate brings in a short time. */
const COMPILING = { rate: 10_000, calls: 30_000 }
const rowNames: Record<SingleCall, string> = {
  nothing: 'No call',
  publish: 'A message to three subscribers',
  ask: 'A request',
  take: 'An exact `take`',
}
const flags = readFlags(TITLE, {
  rate: [1_000, 'calls a second'],
  calls: [200, 'calls in one turn'],
  trials: [4, 'turns that choose the fastest mode of the Redis client'],
  warmup: [1, 'further turns before the measured ones'],
  turns: [15, 'measured turns of each contender'],
  row: [0, `only this call (${Object.keys(rowNames).join(', ')}), from 1`],
})
installPeers()
const report = new Report(TITLE, flags, {
  load: `${whole(flags.rate)} calls a second, evenly spaced; messages of about 100 bytes`,
  network: 'TCP on 127.0.0.1; hearsay encrypted, Redis and NATS unencrypted',
  figures: `after a warm-up, each system is measured ${flags.turns} times, with ${whole(flags.calls)} calls each time. The median and the percentile are computed over all those calls together`,
})
const all = await startContenders(NAMES)
const sleeper = new Int32Array(new SharedArrayBuffer(4))
const rows: string[][] = []
for (const [row, [call, name]] of (Object.entries(rowNames) as [SingleCall, string][]).entries()) {
  if (flags.row !== 0 && flags.row !== row + 1) continue
  const contenders = all.filter((each) => call !== 'take' || each.name !== 'NATS')
  progress(`${name}, compiling`)
  for (const each of contenders) {
    await measure(each, call, COMPILING.rate, COMPILING.calls)
  }
  const turn = (each: Contender): Promise<number[]> => measure(each, call, flags.rate, flags.calls)
  const results = await compare(name, contenders, flags, turn, (turns) => median(turns.flat()))
  for (const [figure, part] of [
    ['median', 0.5],
    ['99th percentile', 0.99],
  ] as const) {
    const values = [...results.values()].map((turns) => percentile(turns.flat(), part))
    rows.push([`${name}, ${figure}`, ...NAMES.map((_, at) => values.at(at)?.toFixed(2) ?? '')])
    report.keep(`${call}, ${figure}`, { ours: values[0], redis: values[1] })
  }
}
report.table(['Latency, ms', ...NAMES], rows)
report.finish()
process.exit()

/**
 * Returns the milliseconds from when each call was due until it arrived or was answered. This
 * process keeps the schedule, because Node's timers are too coarse, and never waits for a call.
 */
async function measure(
  { processes }: Contender,
  call: SingleCall,
  rate: number,
  calls: number,
): Promise<number[]> {
  const [caller, ...subscribers] = processes
  const ends = call === 'publish' ? subscribers : [caller]
  const delays = ends.map((each) => each.call<number[]>('receive', { calls, timed: true }))
  const startAt = nowMs() + 5
  for (let sent = 0; sent < calls; sent++) {
    const dueAt = startAt + (1_000 * sent) / rate
    while (nowMs() < dueAt) Atomics.wait(sleeper, 0, 0, Math.max(0, dueAt - nowMs() - SPIN_MS))
    caller.tell('single', { call, dueAt })
  }
  return (await Promise.all(delays)).flat()
}
