// How long a write to a nearly full store can take while its files are cleaned, beside etcd.
//   npm run bench -- store-pauses
//   npm run bench -- store-pauses --valueKiB 4 --seconds 60
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { defaultKvSettings } from '../packages/kv/src/settings.ts'
import { type Call, CONNECTIONS, calls, keyOf, send, sendAll } from './store/calls.ts'
import { type Server, startEtcd, startHearsay } from './store/servers.ts'
import { dataFolder } from './store/setup.ts'
import { percentile, progress, Report, readFlags, whole } from './support/report.mjs'

const TITLE = 'The key/value store’s slowest writes'
const MIB = 2 ** 20
/** About what a key counts against the size limit, besides its value. */
const ENTRY_BYTES = 130
const flags = readFlags(TITLE, {
  valueKiB: [32, 'size of a value'],
  rounds: [2, 'how many times the whole content is replaced at top speed; 0 skips it'],
  rate: [200, 'writes per second of the paced load'],
  seconds: [40, 'duration of the paced load; 0 skips it'],
})
const value = 'v'.repeat(flags.valueKiB * 1_024)
const keyCount = Math.floor((0.9 * defaultKvSettings.maxBytes) / (value.length + ENTRY_BYTES))

interface System {
  readonly start: (folder: string, members: number) => Promise<Server>
  readonly put: Call
  readonly remove: Call
}

const hearsay: System = {
  start: startHearsay,
  put: { method: 'PUT', path: '/v1/kv/{key}', body: value },
  remove: { method: 'DELETE', path: '/v1/kv/{key}' },
}
const etcd: System = {
  start: startEtcd,
  put: { ...calls.etcdPut, body: `{"key":"{key}","value":"${btoa(value)}"}` },
  remove: { method: 'POST', path: '/v3/kv/deleterange', body: '{"key":"{key}"}' },
}

/** Makes the write with this number. Its latency counts from `dueAt`. */
type Write = (number: number, dueAt: number) => Promise<unknown>

async function atTopSpeed(write: Write): Promise<void> {
  let next = 0
  const client = async (): Promise<void> => {
    while (next < flags.rounds * keyCount) await write(next++, performance.now())
  }
  await Promise.all(Array.from({ length: CONNECTIONS }, client))
}

/** Does not wait for answers, so that a pause counts for every write that comes due during it. */
async function paced(write: Write): Promise<void> {
  const startedAt = performance.now()
  const writes: Promise<unknown>[] = []
  for (let number = 0; number < flags.rate * flags.seconds; number++) {
    const dueAt = startedAt + (1_000 * number) / flags.rate
    while (performance.now() < dueAt) await sleep(dueAt - performance.now())
    writes.push(write(number, dueAt))
  }
  await Promise.all(writes)
}

async function measure(
  name: string,
  { start, put, remove }: System,
  load: (write: Write) => Promise<void>,
  keys: 'in order' | 'random',
): Promise<string[]> {
  progress(name)
  const server = await start(join(folder, `${rows.length}`), 1)
  const [port] = server.ports
  await sendAll(
    port,
    put,
    Array.from({ length: keyCount }, (_, number) => keyOf('k', number)),
  )
  const latencies: number[] = []
  const timed = async (call: Call, number: number, dueAt: number): Promise<void> => {
    await send(port, call, keyOf('k', number))
    latencies.push(performance.now() - dueAt)
  }
  let values = 0
  const startedAt = performance.now()
  await load((number, dueAt) => {
    values++
    if (keys === 'random') return timed(put, Math.floor(Math.random() * keyCount), dueAt)
    return Promise.all([timed(remove, number, dueAt), timed(put, keyCount + number, dueAt)])
  })
  const seconds = (performance.now() - startedAt) / 1_000
  await server.stop()
  const longest = latencies.reduce((one, other) => Math.max(one, other))
  const figures = [
    values / seconds,
    percentile(latencies, 0.5),
    percentile(latencies, 0.999),
    longest,
  ]
  return [name, ...figures.map(whole)]
}

const folder = dataFolder()
const report = new Report(TITLE, flags, {
  setup: `one member that syncs every write, with ${whole(keyCount)} values of ${flags.valueKiB} KiB, which fill 90 % of the default limit of ${defaultKvSettings.maxBytes / MIB} MiB`,
  keys: 'random keys are overwritten; with keys in order, the oldest is deleted for each new one',
  'top speed': `${CONNECTIONS} clients write ${whole(flags.rounds * keyCount)} values`,
  paced: `keys in order for ${flags.seconds} s, timed from when each write was due. etcd keeps its history, so it frees no space meanwhile`,
})
const rows: string[][] = []
if (flags.rounds > 0) {
  rows.push(await measure('Top speed, keys in order', hearsay, atTopSpeed, 'in order'))
  rows.push(await measure('Top speed, random keys', hearsay, atTopSpeed, 'random'))
}
if (flags.seconds > 0) {
  rows.push(await measure('Paced, hearsay', hearsay, paced, 'in order'))
  rows.push(await measure('Paced, etcd', etcd, paced, 'in order'))
}
report.plainTable(
  ['Writes', 'Values per second', 'Median, ms', '99.9th percentile, ms', 'Longest, ms'],
  rows,
)
report.finish()
