// How long it takes until all members know of a join, a change, a leave and the return after a pause,
// with Go and with hearsay.
//   npm run bench -- news
//   npm run bench -- news --turns 30
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from './news/cluster.ts'
import { CLUSTERS, MEMBERS, measurePauses } from './news/pauses.ts'
import { Process } from './support/process.mjs'
import { median, progress, Report, ratio, readFlags, whole } from './support/report.mjs'

const TITLE = 'Joins, changes and leaves'
/** For the gossip of the previous step to end. Up to 200 ms are added, to vary the phase. */
const SETTLE_MS = 1_000
const KINDS = { join: 'Join', update: 'Change of metadata', leave: 'Leave' } as const
const flags = readFlags(TITLE, {
  turns: [9, 'newcomers for each cluster'],
  small: [5, 'members of the first cluster'],
  large: [20, 'members of the second cluster; 0: none'],
  largest: [60, 'members of the third cluster; 0: none'],
  pauses: [20, 'pauses of each length in each cluster; 0: none'],
})

type Kind = keyof typeof KINDS
const kinds = Object.keys(KINDS) as Kind[]

const startProcesses = [() => Process.go(), () => Process.node(flags)]

/** A new process joins through one member, changes its metadata, and leaves. */
async function visit(cluster: Cluster, turn: number): Promise<Record<Kind, number>> {
  const { members } = cluster
  const { process, name } = await cluster.start()
  const target = members[turn % members.length].address
  const timesMs = { join: 0, update: 0, leave: 0 }
  try {
    for (const kind of kinds) {
      await sleep(SETTLE_MS + 200 * Math.random())
      const { atMs } = await process.call<{ atMs: number }>('tell', { kind, target })
      // The members are asked only afterwards, so that the questions do not compete for the CPU.
      await sleep(SETTLE_MS / 2)
      const seen = await Promise.all(
        members.map((each) => each.process.call<{ atMs: number }>('seen', { kind, node: name })),
      )
      timesMs[kind] = Math.max(...seen.map((each) => each.atMs)) - atMs
    }
    return timesMs
  } finally {
    process.kill()
  }
}

const report = new Report(TITLE, flags, {
  setup:
    "each member is a process on 127.0.0.1, and uses encryption and memberlist's default settings for a LAN",
  runs: `in each cluster, ${flags.turns} new processes in turn join through one member, change their metadata, and leave`,
  time: 'from the call until the last of the other members has had its event',
  pauses: `in each of ${CLUSTERS} clusters of ${MEMBERS}, one member at a time gets SIGSTOP, ${flags.pauses} times for each length. The time runs from SIGCONT until all others list it`,
})
const rows: string[][] = []
for (const size of [flags.small, flags.large, flags.largest].filter((each) => each > 1)) {
  const clusters = startProcesses.map((start) => new Cluster(start))
  const visits = clusters.map((): Record<Kind, number>[] => [])
  try {
    await Promise.all(clusters.map((each) => each.fill(size - 1)))
    for (let turn = 0; turn < flags.turns; turn++) {
      progress(`${size} members, turn ${turn + 1} of ${flags.turns}`)
      for (const [index, each] of clusters.entries()) visits[index].push(await visit(each, turn))
    }
  } finally {
    for (const each of clusters) each.end()
  }
  for (const kind of kinds) {
    const series = visits.map((each) => each.map((timesMs) => timesMs[kind]))
    const [go, ours] = series.map(median)
    report.keep(`median, ${kind} among ${size}`, { ours, go })
    report.keep(`${kind} among ${size}`, { go: series[0], ours: series[1] })
    const cells = series.flatMap((each) => [whole(median(each)), whole(Math.max(...each))])
    rows.push([KINDS[kind], `${size}`, ...cells, ratio(go / ours)])
  }
}
const columns = ['Go', 'hearsay'].flatMap((name) => [`${name}, median ms`, 'Slowest'])
report.table(['News', 'Members', ...columns, 'Go ÷ hearsay, medians'], rows)
if (flags.pauses > 0) await measurePauses(report, startProcesses, flags.pauses)
report.finish()
