import { setTimeout as sleep } from 'node:timers/promises'
import type { Process } from '../support/process.mjs'
import { median, progress, type Report, whole } from '../support/report.mjs'
import { Cluster, type Member } from './cluster.ts'

export const MEMBERS = 9
/** Several clusters run side by side, since a false failure is rare and a pause only waits. */
export const CLUSTERS = 4
/** A suspicion lasts at least 4 s, so a member is back in time to refute it. */
const SHORT_MS = 3_500
/** The others have usually declared the member failed by then. */
const LONG_MS = 11_000
/** Long enough for a member that has missed the refutation to reach its verdict. */
const SETTLE_MS = 4_000

interface Pause {
  /** Whether any member has declared the paused one failed. */
  readonly hasFailed: boolean
  /** From the end of the pause until the last member has listed it again. */
  readonly listedMs: number
}

interface LastSeen {
  readonly joinedAtMs: number
  readonly failedAtMs: number
}

const nowMs = (): number => performance.timeOrigin + performance.now()

async function pause(cluster: Cluster, { process, name }: Member, forMs: number): Promise<Pause> {
  const stoppedAtMs = nowMs()
  process.kill('SIGSTOP')
  await sleep(forMs)
  const resumedAtMs = nowMs()
  process.kill('SIGCONT')
  await sleep(SETTLE_MS)
  await cluster.untilComplete()
  const seen = await Promise.all(
    cluster.members.map((each) => each.process.call<LastSeen>('lastSeen', { node: name })),
  )
  return {
    hasFailed: seen.some(({ failedAtMs }) => failedAtMs > stoppedAtMs),
    listedMs: Math.max(0, ...seen.map(({ joinedAtMs }) => joinedAtMs - resumedAtMs)),
  }
}

async function pauseInTurn(cluster: Cluster, count: number, forMs: number): Promise<Pause[]> {
  const pauses: Pause[] = []
  for (let turn = 0; turn < count; turn++) {
    progress(`pauses of ${forMs / 1_000} s, turn ${turn + 1} of ${count}`)
    await sleep(1_000 * Math.random())
    pauses.push(await pause(cluster, cluster.members[turn % MEMBERS], forMs))
  }
  return pauses
}

function shortCells(pauses: readonly Pause[]): string[] {
  return [`${pauses.filter(({ hasFailed }) => hasFailed).length} of ${pauses.length}`]
}

function longCells(pauses: readonly Pause[]): string[] {
  const timesMs = pauses.filter(({ hasFailed }) => hasFailed).map(({ listedMs }) => listedMs)
  const slow = timesMs.filter((each) => each > 1_000).length
  return [whole(median(timesMs)), whole(Math.max(...timesMs)), `${slow} of ${timesMs.length}`]
}

/** Adds the table of pauses to the report. `startProcesses` has Go's side first, and then ours. */
export async function measurePauses(
  report: Report,
  startProcesses: readonly (() => Promise<Process>)[],
  count: number,
): Promise<void> {
  const sides = startProcesses.map((start) =>
    Array.from({ length: CLUSTERS }, () => new Cluster(start)),
  )
  const measure = (forMs: number): Promise<Pause[][]> =>
    Promise.all(
      sides.map(async (clusters) => {
        const runs = clusters.map((each) => pauseInTurn(each, count, forMs))
        return (await Promise.all(runs)).flat()
      }),
    )
  try {
    for (const cluster of sides.flat()) await cluster.fill(MEMBERS)
    const short = await measure(SHORT_MS)
    const long = await measure(LONG_MS)
    report.keep('pauses', { go: [short[0], long[0]], ours: [short[1], long[1]] })
    const columns = sides.map((_, side) => [...shortCells(short[side]), ...longCells(long[side])])
    const names = [
      `${SHORT_MS / 1_000} s: declared failed, although it was back in time`,
      `${LONG_MS / 1_000} s: listed again after its failure, median ms`,
      'The same, slowest',
      'The same, later than a second',
    ]
    const rows = names.map((name, row) => [name, ...columns.map((cells) => cells[row])])
    report.table(['Pause', 'Go', 'hearsay'], rows)
  } finally {
    for (const cluster of sides.flat()) cluster.end()
  }
}
