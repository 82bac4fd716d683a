// What a push/pull with many members costs a member, ours and Go's, and how long our
// event loop stands still while it does.
//   npm run bench -- push-pull
import { randomBytes } from 'node:crypto'
import { Process } from './support/process.mjs'
import { median, progress, Report, ratio, readFlags, whole } from './support/report.mjs'

const flags = readFlags('CPU of a push/pull', {
  members: [10_000, 'entries in the state that is exchanged'],
  rounds: [3, 'fresh processes of each kind'],
  repeats: [40, 'push/pulls with all known, in each process, after a quarter as many unmeasured'],
})

const report = new Report(`CPU of a push/pull with ${flags.members} members`, flags, {
  state: `the exchanged list has ${whole(flags.members)} members without metadata, and is sent compressed and encrypted`,
  figures: `Go and hearsay are measured alternately, in ${flags.rounds} processes each, and the table shows the medians. The length of a stall leaves out time in which the process was waiting for a CPU`,
})

const mode = { compression: true, key: randomBytes(32).toString('base64') }
const contestants = {
  'Go, GOMAXPROCS=1': () => Process.go(1),
  'Go, GOMAXPROCS=2': () => Process.go(2),
  hearsay: (more) => Process.node({ ...flags, ...more }),
}
const COLD = 'All members new, cold process'
const WARM = 'All members new, warm process'
const KNOWN = 'All members known'
const cases = [COLD, WARM, KNOWN]

/** Parts of a digest that a member of ours asks 10,000 others by, and the bytes of one. */
const DIGEST_PARTS = 512
const PART_BYTES = 8

// Members of one process that are measured alike, each with names of its own.
const ALIKE = 5

const client = await Process.go()
await prepare()
const all = Object.keys(contestants).map((name) => ({
  name,
  cpuMs: Object.fromEntries(cases.map((each) => [each, []])),
  byDigests: [],
}))
const stalls = []
for (let round = 0; round < flags.rounds; round++) {
  progress(`round ${round + 1} of ${flags.rounds}`)
  for (const each of all) await measure(each)
  stalls.push(await watch())
}
await client.stop()
show()
report.finish()

/** A state for each member that is to learn of it for the first time. */
async function prepare() {
  for (let index = 0; index <= ALIKE; index++) {
    const state = `m${index}`
    await client.call('prepare', {
      state,
      prefix: state,
      count: flags.members,
      join: true,
      ...mode,
    })
  }
}

async function measure({ name, cpuMs, byDigests }) {
  const member = await contestants[name]()
  const { addresses } = await member.call('start', { members: 1 + ALIKE, quiet: true, ...mode })
  const cpuOf = async (work) => {
    const before = await member.cpuUs()
    await work()
    return ((await member.cpuUs()) - before) / 1e3
  }
  const warmedUp = async (state) => {
    const exchange = (count) => client.call('exchange', { target: addresses[1], state, count })
    await exchange(flags.repeats >> 2)
    return (await cpuOf(() => exchange(flags.repeats))) / flags.repeats
  }
  for (let index = 0; index <= ALIKE; index++) {
    cpuMs[index === 0 ? COLD : WARM].push(
      await cpuOf(() => member.learn(index, client, `m${index}`)),
    )
  }
  cpuMs[KNOWN].push(await warmedUp('m1'))
  await verify(addresses[1], 'm1')
  if (name === 'hearsay') {
    await prepareDigest(addresses[1])
    byDigests.push(await warmedUp('digest'))
  }
  await member.stop()
}

/** A question with the digest that the member has itself, which it gives with its answer to another. */
async function prepareDigest(target) {
  const ask = (digest) =>
    client.call('prepare', { state: 'digest', prefix: '', count: 0, digest, ...mode })
  const answer = () => client.call('exchange', { target, state: 'digest', verify: true, ...mode })
  await ask(Buffer.alloc(DIGEST_PARTS * PART_BYTES).toString('base64'))
  await ask((await answer()).digest)
  const { nodes } = await answer()
  if (nodes !== 0) throw new Error(`the answer has ${nodes} members that are known`)
}

/** That the answer was a push/pull with every member in it. */
async function verify(target, state) {
  const { nodes } = await client.call('exchange', { target, state, verify: true, ...mode })
  if (nodes < flags.members + 1) throw new Error(`the answer has ${nodes} members`)
}

/** The longest stall of our event loop during a first exchange, and during some with all known. */
async function watch() {
  const member = await contestants.hearsay({ profile: undefined })
  const { addresses } = await member.call('start', { members: 2, quiet: true, ...mode })
  const during = async (work) => {
    await member.call('watch')
    await work()
    return (await member.call('stalls')).longestCpuMs
  }
  const longest = {
    [COLD]: await during(() => member.learn(0, client, 'm0')),
    [WARM]: await during(() => member.learn(1, client, 'm1')),
    [KNOWN]: await during(() =>
      client.call('exchange', { target: addresses[1], state: 'm1', count: flags.repeats }),
    ),
  }
  await member.stop()
  return longest
}

function show() {
  const ours = all.at(-1)
  const rows = cases.map((each) => {
    const go = Math.min(...all.slice(0, -1).map(({ cpuMs }) => median(cpuMs[each])))
    const own = median(ours.cpuMs[each])
    const stall = median(stalls.map((one) => one[each]))
    return [each, go.toFixed(1), own.toFixed(1), ratio(own / go), stall.toFixed(1)]
  })
  report.table(
    ['Push/pull', 'Go, CPU ms', 'hearsay, CPU ms', 'hearsay ÷ Go', 'Longest stall in hearsay, ms'],
    [...rows, ['All known, by digest', '', median(ours.byDigests).toFixed(1), '', '']],
  )
  report.keep('runs', { all, stalls })
}
