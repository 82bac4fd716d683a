// Speed and traffic across a line with a delay and a rate, beside plain TCP, Go and Serf.
//   npm run bench -- wan
import { spawnSync } from 'node:child_process'
import { install } from '../scripts/testing/debian.mjs'
import { enter, obstacle } from '../test/support/isolation.ts'
import { Process } from './support/process.mjs'
import { median, progress, Report, ratio, readFlags, whole } from './support/report.mjs'
import { inTurns } from './support/turns.ts'
import { copiers } from './wan/copy.ts'
import { idleAgents, idleSerf, megabytesPerDay } from './wan/idle.ts'
import { openLine, prepareNamespace } from './wan/line.ts'
import { joinAndSend } from './wan/members.ts'

const TITLE = 'Between regions'
const flags = readFlags(TITLE, {
  rtt: [150, 'round trip of the line, in ms'],
  mbit: [50, 'rate of the line in each direction, in Mbit/s'],
  turns: [3, 'measurements of each time'],
  members: [10, 'agents in each idle cluster'],
  idle: [60, 'seconds for which idle traffic is counted'],
})

// The benchmark starts itself again as the first process of new namespaces. When that process ends,
// the kernel removes every device and process that it has made.
if (process.env['BENCH_ISOLATED'] === undefined) {
  const reason = await obstacle()
  if (reason !== undefined) throw new Error(reason)
  await install('serf')
  // Building the Go program may need the network, which the namespaces do not have.
  await (await Process.go()).stop()
  const [command, ...words] = [
    ...enter,
    process.execPath,
    ...process.execArgv,
    ...process.argv.slice(1),
  ]
  const env = { ...process.env, BENCH_ISOLATED: '1' }
  process.exit(spawnSync(command, words, { env, stdio: 'inherit' }).status ?? 1)
}

const report = new Report(TITLE, flags, {
  line: `${flags.rtt} ms round trip, ${flags.mbit} Mbit/s each way, a queue of 200 ms, and TCP CUBIC. All but plain TCP encrypt`,
  times: `medians of ${flags.turns} turns, with random bytes and no links for \`sendReliable\`. The copy has values of 100 KiB, and is timed from the moment the stores meet`,
  traffic: `IP packets to and from one of ${flags.members} agents, counted for ${flags.idle} s`,
})
const rows: string[][] = []

function addRow(title: string, rival: string, [ours, theirs]: readonly number[]): void {
  const shown = (value: number): string => (value < 20 ? value.toFixed(2) : whole(value))
  report.keep(title, { ours, theirs })
  rows.push([title, shown(ours), `${rival}: ${shown(theirs)}`, ratio(ours / theirs)])
}

prepareNamespace()
const line = await openLine(flags)
const starters = [
  (prefix: readonly string[]) => Process.node({ ...flags, prefix }),
  (prefix: readonly string[]) => Process.go(undefined, prefix),
]
const series = await inTurns('members', starters, flags.turns, (start) => joinAndSend(line, start))
for (const title of Object.keys(series[0][0])) {
  addRow(
    `${title}, s`,
    'Go',
    series.map((turns) => median(turns.map((turn) => turn[title]))),
  )
}

const copies = await inTurns('copy', await copiers(line), flags.turns, (copy) => copy())
addRow('A new agent copies 40 MiB, s', 'TCP', copies.map(median))

progress('idle traffic')
const idleLines = []
const profiles = ['lan', 'wan']
for (const profile of profiles) {
  for (const start of [idleAgents, idleSerf]) {
    idleLines.push(
      openLine(flags).then((own) => start(own, flags.members, profile).then(() => own)),
    )
  }
}
const traffic = await megabytesPerDay(await Promise.all(idleLines), flags.idle)
for (const profile of profiles) {
  addRow(`Idle traffic with the profile \`${profile}\`, MB a day`, 'Serf', traffic.splice(0, 2))
}
report.table(['Less is better', 'hearsay', 'Compared with', 'Ratio'], rows)
report.finish()
process.exit(0)
