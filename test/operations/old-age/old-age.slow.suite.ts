// Two agents with disks get twelve times their size limit in writes. What they use must level off,
// and they must end with exactly the clients' keys. `--all` runs 36 shapes of load, and `npm run suite` one.
// To see how a release fares, name its commit: COMMIT=f03e6323 npm run suite -- old-age.slow
import { expect, it } from 'vitest'
import { buildRelease } from '../../compatibility/upgrade/release.ts'
import { type Agent, root, startAgent } from '../../support/index.ts'
import { IS_ALL } from '../../support/variants.ts'
import { Backend, expectAsAsked } from '../store/clients.ts'
import { measuredHearsay, read } from './measured-agent.ts'
import { bytesIn, mountVolume } from './volume.ts'
import { watchAll } from './watcher.ts'
import { CLIENTS, ENDS, KEYS, type Shape, untilEachHas, Workload } from './workload.ts'

const [KIB, MIB] = [2 ** 10, 2 ** 20]
const PERIODS = 12
const small = { valueBytes: 100, limitBytes: 512 * KIB, liveBytes: 256 * KIB }
const medium = { valueBytes: 4 * KIB, limitBytes: 8 * MIB, liveBytes: 4 * MIB }
const large = { valueBytes: 128 * KIB, limitBytes: 64 * MIB, liveBytes: 54 * MIB }

const allShapes = KEYS.flatMap((keys) =>
  ENDS.flatMap((end) => [small, medium, large].map((sizes) => ({ keys, end, ...sizes }))),
)
const quickShapes: Shape[] = [{ keys: 'in order', end: 'deleted', ...large }]

/** What an agent has used in one period, in which the clients write about as much as the limit. */
interface Usage {
  readonly filesMiB: number
  readonly heapMiB: number
  readonly descriptors: number
  readonly microsecondsPerWrite: number
}

/** The most that each figure may reach in the last third of the run, given the middle third. */
const allowed: Record<keyof Usage, (middle: number) => number> = {
  // The files grow and shrink as the store cleans them.
  filesMiB: (middle) => 1.3 * middle + 8,
  heapMiB: (middle) => middle + 2,
  // Each client's connection may be open, or may have been closed while it was idle.
  descriptors: (middle) => middle + CLIENTS,
  microsecondsPerWrite: (middle) => 1.5 * middle,
}

it.each(IS_ALL ? allShapes : quickShapes)(
  'the resource usage of agents stops growing under continuous writes (key names: $keys, keys are $end, values of $valueBytes bytes)',
  async (shape) => {
    const commit = process.env['COMMIT']
    const hearsay = measuredHearsay(commit ? await buildRelease(commit) : root)
    const folders = [0, 1, 2].map(() => mountVolume(1_024))
    const start = (index: number, seed?: Agent): Promise<Agent> => {
      const store = ['--data-dir', folders[index], '--kv-max-bytes', `${shape.limitBytes / KIB}KiB`]
      const flags = ['--name', `agent-${index}`, ...store, ...(seed ? ['--join', seed.gossip] : [])]
      return startAgent(flags, { hearsay, ipc: true, env: { HEARSAY_KEY: '0f'.repeat(32) } })
    }
    const watched = await start(0)
    const agents = [watched, await start(1, watched)]
    const watcher = await watchAll(watched.url)
    const workload = new Workload(
      shape,
      agents.map(({ url }) => new Backend(url)),
    )

    const usages = await measure(agents, folders, workload, shape.limitBytes)
    for (const usage of usages) {
      expect.soft(growthIn(usage)).toEqual([])
      // This is the disk space that the manual tells operators to allow.
      const allowedMiB = shape.limitBytes / MIB + Math.max(shape.limitBytes / MIB, 64)
      expect.soft(Math.max(...usage.map(({ filesMiB }) => filesMiB))).toBeLessThan(allowedMiB)
    }

    await workload.finish()
    expect(await agents[1].stop()).toBe(0)
    const all = [watched, await start(1, watched), await start(2, watched)]
    await expectKeys(all, workload)
    const versions = new Map([...workload.expected].map(([key, { version }]) => [key, version]))
    await expect.poll(() => watcher.versions).toEqual(versions)
    expect(watcher.isConnected()).toBe(true)
  },
)

/** Runs the periods, and returns the usage of each agent in each of them. */
async function measure(
  agents: readonly Agent[],
  folders: readonly string[],
  workload: Workload,
  limitBytes: number,
): Promise<Usage[][]> {
  const usages = agents.map((): Usage[] => [])
  let before = await Promise.all(agents.map(read))
  for (let period = 0; period < PERIODS; period++) {
    const writesBefore = workload.writes
    await workload.writeUpTo((period + 1) * limitBytes)
    const after = await Promise.all(agents.map(read))
    for (const [index, { heapBytes, descriptors, cpuBeforeMicroseconds }] of after.entries()) {
      const cpu = cpuBeforeMicroseconds - before[index].cpuAfterMicroseconds
      usages[index].push({
        filesMiB: bytesIn(folders[index]) / MIB,
        heapMiB: heapBytes / MIB,
        descriptors,
        microsecondsPerWrite: cpu / (workload.writes - writesBefore),
      })
    }
    before = after
  }
  return usages
}

/** Describes each figure that still grows. A single high period does not count as growth. */
function growthIn(usage: readonly Usage[]): string[] {
  return (Object.keys(allowed) as (keyof Usage)[]).flatMap((name) => {
    const series = usage.map((each) => each[name])
    const [middle, last] = [1, 2].map((third) =>
      median(series.slice((third * PERIODS) / 3, ((third + 1) * PERIODS) / 3)),
    )
    const text = `${name}: ${series.map((value) => value.toFixed(1)).join(' ')}`
    if (process.env['SHOW']) console.log(text)
    return last > allowed[name](middle) ? [text] : []
  })
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((one, other) => one - other)
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2
}

/** Every agent must have the clients' values, and no other key. */
async function expectKeys(agents: readonly Agent[], { expected }: Workload): Promise<void> {
  const values = new Map([...expected].map(([key, { value }]) => [key, value]))
  const backends = agents.map(({ url }) => new Backend(url))
  await expectAsAsked(backends, [values], async (backend, key) => {
    const { status, body } = await backend.send({ path: `/v1/kv/${key}` })
    return status === 200 ? body : undefined
  })
  await untilEachHas(backends, expected.size)
}
