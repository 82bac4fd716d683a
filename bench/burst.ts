// How fast a burst of `sendReliable` calls arrives, with Go and with hearsay.
//   npm run bench -- burst
import { randomBytes, randomInt } from 'node:crypto'
import { Process } from './support/process.mjs'
import { Report, ratio, readFlags, whole } from './support/report.mjs'
import { inTurns, mean } from './support/turns.ts'

const TITLE = 'Bursts of messages'
const KEY = randomBytes(32).toString('base64')
const flags = readFlags(TITLE, {
  turns: [3, 'bursts of each kind'],
  warmup: [5, 'bursts before the first that counts'],
  messages: [1_000, 'messages in a burst'],
})

interface Pair {
  readonly sender: Process
  readonly receiver: Process
}

async function connect(sender: Process, receiver: Process): Promise<Pair> {
  const common = { members: 1, key: KEY, compression: true, counting: true }
  await sender.call('start', { ...common, name: 'sender' })
  const { addresses } = await receiver.call<{ addresses: string[] }>('start', {
    ...common,
    name: 'receiver',
  })
  await sender.call('pull', { index: 0, target: addresses[0] })
  return { sender, receiver }
}

/** Returns the seconds until the receiver has every message. */
async function burst({ sender, receiver }: Pair, bytes: Buffer): Promise<number> {
  const count = flags.messages
  const startedAt = performance.now()
  await sender.call('burst', { node: 'receiver', count, payload: bytes.toString('base64') })
  const received = await receiver.call<{ count: number }>('received', { count, seconds: 20 })
  if (received.count !== count) throw new Error(`${received.count} of ${count} messages arrived.`)
  return (performance.now() - startedAt) / 1_000
}

function json(length: number): Buffer {
  const records = Array.from({ length }, (_, id) => ({ id, owner: `user-${randomInt(1e6)}` }))
  return Buffer.from(JSON.stringify(records).slice(0, length))
}

const report = new Report(TITLE, flags, {
  setup: `one process sends another ${whole(flags.messages)} messages at once, with encryption and compression. A lost message fails the benchmark`,
  figures: `means of ${flags.turns} bursts, after a warm-up`,
})
const payloads = {
  '20 kB of JSON': json(20_000),
  '20 kB of random bytes': randomBytes(20_000),
  '100 bytes of JSON': json(100),
}
const pairs = [
  await connect(await Process.go(), await Process.go()),
  await connect(await Process.node(flags), await Process.node(flags)),
  await connect(await Process.go(), await Process.node(flags)),
]
const rows: string[][] = []
try {
  await inTurns('warming up', pairs, flags.warmup, (pair) => burst(pair, payloads['20 kB of JSON']))
  for (const [title, bytes] of Object.entries(payloads)) {
    const series = await inTurns(title, pairs, flags.turns, (pair) => burst(pair, bytes))
    const [go, ours, mixed] = series.map((seconds) => flags.messages / mean(seconds))
    report.keep(title, { go, ours, mixed })
    rows.push([title, whole(go), whole(ours), ratio(ours / go), whole(mixed)])
  }
} finally {
  await Promise.all(pairs.flatMap(({ sender, receiver }) => [sender.stop(), receiver.stop()]))
}
report.table(['Messages per second', 'Go', 'hearsay', 'hearsay ÷ Go', 'From Go to hearsay'], rows)
report.finish()
