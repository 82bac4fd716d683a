// Pings answered per CPU-second of the member that answers: ours and Go's, in turn.
//   npm run bench -- ping
import { randomBytes } from 'node:crypto'
import { Process } from './support/process.mjs'
import { median, progress, Report, ratio, readFlags, whole } from './support/report.mjs'

const flags = readFlags('Pings answered per CPU-second', {
  seconds: [0.4, 'how long each case lasts'],
  rounds: [5, 'how often each case has its turn'],
  inflight: [32, 'pings under way at a time, beside the cases with one'],
})
const WARM_UP_SECONDS = 5

const report = new Report('Pings answered per CPU-second', flags, {
  setup:
    'each measured member runs in its own process. A client pings it from one socket over loopback',
  figures: `each is the median of ${flags.rounds} measurements that last ${flags.seconds} s each and follow a warm-up of ${WARM_UP_SECONDS} s. CPU time includes both user and system time`,
})

const contestants = {
  'Go, GOMAXPROCS=1': () => Process.go(1),
  'Go, GOMAXPROCS=2': () => Process.go(2),
  hearsay: () => Process.node(flags),
}

const generator = await Process.go()
const key = randomBytes(32).toString('base64')
const encrypted = await compare(flags.inflight, key)
const cases = {
  [`Plain, ${flags.inflight} in flight`]: await compare(flags.inflight),
  'Plain, one at a time': await compare(1),
  [`AES-256-GCM, ${flags.inflight} in flight`]: encrypted,
  'AES-256-GCM, one at a time': await compare(1, key),
}
await generator.stop()
report.table(
  ['Answers per CPU second', 'Go', 'hearsay', 'hearsay ÷ Go'],
  Object.entries(cases).map(([title, { go, ours }]) => [
    title,
    whole(go),
    whole(ours),
    ratio(ours / go),
  ]),
)
report.keep('headline', encrypted)
report.finish()

/** Our rate, and that of the better Go. */
async function compare(inFlight, key) {
  const all = []
  for (const start of Object.values(contestants)) {
    const member = await start()
    const { addresses } = await member.call('start', { members: 1, key, compression: false })
    all.push({ member, load: { target: addresses[0], inFlight, key }, turns: [] })
  }
  for (const each of all) await measure(each, WARM_UP_SECONDS)
  for (let round = 0; round < flags.rounds; round++) {
    progress(`${inFlight} in flight, round ${round + 1} of ${flags.rounds}`)
    for (const each of all) each.turns.push(await measure(each, flags.seconds))
  }
  for (const { member } of all) await member.stop()
  const rates = all.map(({ turns }) => median(turns))
  return { ours: rates.at(-1), go: Math.max(...rates.slice(0, -1)) }
}

async function measure({ member, load }, seconds) {
  const before = await member.cpuUs()
  const { answers } = await generator.call('ping', { ...load, node: 'member-0000', seconds })
  return (1e6 * answers) / ((await member.cpuUs()) - before)
}
