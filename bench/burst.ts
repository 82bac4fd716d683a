// How fast a burst of `sendReliable` calls arrives, with Go, and with hearsay with and without links.
//   npm run bench -- burst
import { randomBytes, randomInt } from 'node:crypto'
import { Process } from './support/process.mjs'
import { Report, ratio, readFlags, whole } from './support/report.mjs'
import { inTurns, mean } from './support/turns.ts'

const TITLE = 'Bursts of messages'
const LINKED = 'With links'
const KEY = randomBytes(32).toString('base64')
const flags = readFlags(TITLE, {
  turns: [8, 'bursts of each kind'],
  warmup: [10, 'bursts of each kind before the first that counts'],
  messages: [1_000, 'messages in a burst'],
})

interface Pair {
  readonly name: string
  readonly sender: Process
  readonly receiver: Process
}

/** The time until the receiver has every message, and the CPU time of both processes. */
interface Cost {
  readonly seconds: number
  readonly cpuSeconds: number
}

async function connect(name: string, sender: Process, receiver: Process): Promise<Pair> {
  const common = { members: 1, key: KEY, compression: true, counting: true }
  await sender.call('start', { ...common, name: 'sender' })
  const { addresses } = await receiver.call<{ addresses: string[] }>('start', {
    ...common,
    name: 'receiver',
  })
  if (name === LINKED) await Promise.all([sender.call('openLinks'), receiver.call('openLinks')])
  await sender.call('pull', { index: 0, target: addresses[0] })
  return { name, sender, receiver }
}

async function burst({ name, sender, receiver }: Pair, bytes: Buffer): Promise<Cost> {
  const count = flags.messages
  const cpuSeconds = async (): Promise<number> =>
    ((await sender.cpuUs()) + (await receiver.cpuUs())) / 1e6
  const cpuBefore = await cpuSeconds()
  const startedAt = performance.now()
  await sender.call('burst', { node: 'receiver', count, payload: bytes.toString('base64') })
  const received = await receiver.call<{ count: number }>('received', { count, seconds: 20 })
  if (received.count !== count) {
    throw new Error(`${name}: ${received.count} of ${count} messages arrived.`)
  }
  const seconds = (performance.now() - startedAt) / 1_000
  return { seconds, cpuSeconds: (await cpuSeconds()) - cpuBefore }
}

function compared([go, ours, linked]: readonly number[]): string[] {
  return [whole(go), whole(ours), ratio(ours / go), whole(linked), ratio(linked / go)]
}

function json(length: number): Buffer {
  const records = Array.from({ length }, (_, id) => ({ id, owner: `user-${randomInt(1e6)}` }))
  return Buffer.from(JSON.stringify(records).slice(0, length))
}

const report = new Report(TITLE, flags, {
  setup: `one process sends another ${whole(flags.messages)} messages at once, with a key and the default settings. A lost message fails the benchmark`,
  figures: `means of ${flags.turns} bursts, after a warm-up. The CPU time is that of both processes`,
})
const payloads = {
  '20 kB of JSON': json(20_000),
  '20 kB of random bytes': randomBytes(20_000),
  '100 bytes of JSON': json(100),
}
const pairs = [
  await connect('Go', await Process.go(), await Process.go()),
  await connect('hearsay', await Process.node(flags), await Process.node(flags)),
  await connect(LINKED, await Process.node(flags), await Process.node(flags)),
  await connect('From Go to hearsay', await Process.go(), await Process.node(flags)),
]
const rates: string[][] = []
const costs: string[][] = []
try {
  for (const [title, bytes] of Object.entries(payloads)) {
    await inTurns(`${title}, warming up`, pairs, flags.warmup, (pair) => burst(pair, bytes))
    const series = await inTurns(title, pairs, flags.turns, (pair) => burst(pair, bytes))
    const per = (figure: keyof Cost): number[] =>
      series.map((turns) => flags.messages / mean(turns.map((turn) => turn[figure])))
    const [go, ours, linked, mixed] = per('seconds')
    report.keep(title, { go, ours, linked, mixed })
    rates.push([title, ...compared(per('seconds')), whole(mixed)])
    costs.push([title, ...compared(per('cpuSeconds'))])
  }
  const { streams } = await pairs[2].receiver.call<{ streams: number }>('verdicts')
  if (streams >= flags.messages)
    throw new Error(`${streams} streams were opened despite the links.`)
} finally {
  await Promise.all(pairs.flatMap(({ sender, receiver }) => [sender.stop(), receiver.stop()]))
}
const columns = ['Go', 'hearsay', 'hearsay ÷ Go', LINKED, `${LINKED} ÷ Go`]
report.table(['Messages per second', ...columns, 'From Go to hearsay'], rates)
report.table(['Messages per CPU second', ...columns], costs)
report.finish()
