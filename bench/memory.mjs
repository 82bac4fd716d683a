// Memory for each remote member that a process knows, ours and Go's.
//   npm run bench -- memory
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Process } from './support/process.mjs'
import { median, progress, Report, ratio, readFlags, whole } from './support/report.mjs'

const flags = readFlags('Memory per remote member', {
  members: [10_000, 'remote members that the process knows at the end'],
  rounds: [3, 'fresh processes of each kind'],
})

const report = new Report(`Memory with ${flags.members} remote members`, flags, {
  setup: `the process receives a list of ${whole(flags.members)} members during a join. Its memory is measured once it has sent all its queued gossip`,
  'per member':
    'the memory that the process gains as its list grows from 100 members to the full size, divided by the number of added members. For hearsay, the heap includes array buffers',
  'not shared':
    'the anonymous part of the resident memory (`RssAnon`). The rest is mostly the executable, which all processes that run it on a host share',
  figures: `Go, hearsay and a Node process that loads nothing are each measured ${flags.rounds} times, in a new process every time. The table shows the medians`,
})

// So that what the code itself needs, once used, is there before and after.
const WARM_UP = 100

const contestants = {
  Go: () => Process.go(1),
  hearsay: () => Process.node({ ...flags, flags: ['--expose-gc'] }),
}

const client = await Process.go()
const all = Object.keys(contestants).map((name) => ({ name, turns: [] }))
const empty = []
for (let round = 0; round < flags.rounds; round++) {
  progress(`round ${round + 1} of ${flags.rounds}`)
  for (const each of all) each.turns.push(await measure(each.name))
  empty.push(await measureEmptyNode())
}
await client.stop()
show()
report.finish()

async function measure(name) {
  const process = await contestants[name]()
  const { addresses } = await process.call('start', {
    members: 1,
    quiet: true,
    retransmitMultiplier: 1,
  })
  const [target] = addresses
  const { members } = flags
  const before = await fill(process, target, 'warm', WARM_UP)
  const after = await fill(process, target, 'web', members - WARM_UP)
  const { fewest } = await process.call('counts')
  if (fewest !== 1 + members) throw new Error(`${name} knows ${fewest} members`)
  const own = mebibytesOf(process.pid, 'RssAnon')
  await process.stop()
  const growth = (of) => (after[of] - before[of]) / (members - WARM_UP)
  return { heap: growth('heap'), rss: growth('rss'), mebibytes: after.rss / 2 ** 20, own }
}

async function measureEmptyNode() {
  const program = 'gc(); console.log(); process.stdin.resume()'
  const child = spawn(process.execPath, ['--expose-gc', '--eval', program])
  await once(child.stdout, 'data')
  const { pid } = child
  const figures = { mebibytes: mebibytesOf(pid, 'VmRSS'), own: mebibytesOf(pid, 'RssAnon') }
  child.stdin.end()
  await once(child, 'close')
  return figures
}

function mebibytesOf(pid, field) {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number.parseInt(status.split(`${field}:`)[1], 10) / 1_024
}

async function fill(process, target, prefix, count) {
  await client.call('prepare', { state: prefix, prefix, count, join: true })
  await process.learn(0, client, prefix)
  // Each ack takes some twenty broadcasts with it, and each is sent five times at the most.
  const pings = { target, node: 'member-0000', inFlight: 8, count: 100 + count }
  await client.call('ping', pings)
  await client.call('exchange', { target, state: prefix, count: 2 })
  const { answerBytes } = await client.call('ping', { ...pings, count: 1, inFlight: 1 })
  if (answerBytes > 100) throw new Error(`an ack of ${answerBytes} bytes: there still is gossip`)
  return process.call('memory')
}

function show() {
  const of = (figure) => {
    const [go, ours] = all.map(({ turns }) => median(turns.map((turn) => turn[figure])))
    return { go, ours }
  }
  const row = (title, figure) => {
    const { go, ours } = of(figure)
    const bare = figure in empty[0] ? whole(median(empty.map((turn) => turn[figure]))) : ''
    return [title, whole(go), whole(ours), bare, ratio(ours / go)]
  }
  report.table(
    ['After garbage collection', 'Go', 'hearsay', 'Empty Node', 'hearsay ÷ Go'],
    [
      row('Heap per member, bytes', 'heap'),
      row('Resident per member, bytes', 'rss'),
      row('Whole process, MiB', 'mebibytes'),
      row('Of that, not shared with other processes, MiB', 'own'),
    ],
  )
  report.keep('headline', of('mebibytes'))
}
