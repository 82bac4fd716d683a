// The store's answers per CPU second beside Go and etcd, over several runs with new processes.
//   npm run bench -- store-runs
import { CONNECTIONS, calls } from './store/calls.ts'
import { answersPer, type Load, runTurn } from './store/load.ts'
import { startEtcd, startGoExample, startHearsay } from './store/servers.ts'
import { dataFolder, fill, installWrk } from './store/setup.ts'
import { Report, ratio, readFlags, whole } from './support/report.mjs'
import { inTurns } from './support/turns.ts'

const TITLE = 'The key/value store, per CPU second'
const KEYS = 5_000
const COLD_TURNS = 3
const flags = readFlags(TITLE, {
  runs: [3, 'runs, each with new processes'],
  warmup: [30, 'seconds for which each row warms up'],
  turns: [8, 'turns of one second for each row'],
})

/** Answers per CPU second. */
interface Rates {
  readonly ours: number
  readonly theirs: number
}

async function measure(step: string): Promise<Record<'reads' | 'durable' | 'cold', Rates>> {
  const folder = dataFolder()
  const [memory, disk] = [await startHearsay(), await startHearsay(folder)]
  const [go, etcd] = [await startGoExample(), await startEtcd(folder)]
  const stores = [memory, go, disk, etcd]
  const loads = [calls.kvGet, go.read, disk.write, etcd.write].map(
    (call, place): Load => ({ name: stores[place].name, server: stores[place], call }),
  )
  await fill(stores, 0, KEYS)
  const series = await inTurns(step, loads, flags.warmup + flags.turns, (load) =>
    runTurn(load, CONNECTIONS, KEYS),
  )
  await Promise.all(stores.map((store) => store.stop()))
  const [read, goRead, write, etcdWrite] = series.map((turns) =>
    answersPer('cpuSeconds', turns.slice(flags.warmup)),
  )
  const [, , ours, theirs] = series.map((turns) =>
    answersPer('cpuSeconds', turns.slice(0, COLD_TURNS)),
  )
  return {
    reads: { ours: read, theirs: goRead },
    durable: { ours: write, theirs: etcdWrite },
    cold: { ours, theirs },
  }
}

const leadOf = ({ ours, theirs }: Rates): number => ours / theirs

await installWrk()
const report = new Report(TITLE, flags, {
  runs: `${flags.runs}, each with new processes, ${flags.warmup} s to warm up each load, and ${flags.turns} turns of 1 s. The rates are those of the run with the median ratio`,
})
const runs = []
for (let run = 1; run <= flags.runs; run++) runs.push(await measure(`run ${run}`))
const rows: string[][] = []
for (const [name, rival, title] of [
  ['reads', 'go', 'Reads by `/v1/kv`, against Go'],
  ['durable', 'etcd', 'Writes to two disks, against etcd'],
  ['cold', 'etcd', `The same in the first ${COLD_TURNS} s`],
] as const) {
  const sorted = runs.map((run) => run[name]).sort((one, other) => leadOf(one) - leadOf(other))
  const { ours, theirs } = sorted[(sorted.length - 1) >> 1]
  const leads = sorted.map(leadOf)
  report.keep(name, { ours, [rival]: theirs })
  const range = `${ratio(Math.min(...leads))} to ${ratio(Math.max(...leads))}`
  rows.push([title, whole(ours), whole(theirs), range])
}
report.plainTable(['Per CPU second', 'hearsay', 'Rival', 'Ratio'], rows)
report.finish()
