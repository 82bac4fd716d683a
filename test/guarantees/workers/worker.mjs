// A queue worker that is never idle. It prints when each job begins and ends.
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'hearsay'

const [way, ...queues] = process.argv.slice(2)
const cluster = await joinCluster()
let isStopping = false

function report(type, lock) {
  // All hosts of a test share this clock.
  console.log(JSON.stringify({ type, lock, atMs: Number(process.hrtime.bigint()) / 1e6 }))
}

async function job(queue, { signal }) {
  report('begin', queue)
  await sleep(20 + 60 * Math.random())
  await cluster.lock(`ledger of ${queue}`, () => sleep(20))
  signal.throwIfAborted()
  report('end', queue)
}

async function loop(queue) {
  try {
    while (!isStopping) await cluster.lock(queue, (lease) => job(queue, lease))
  } catch (error) {
    if (way !== 'leave' || error.code !== 'ERR_CLOSED') throw error
  }
}

const loops = Promise.all(queues.map(loop))

function stopLoops() {
  isStopping = true
  return loops
}

async function leave() {
  await cluster.leave()
  process.exit(0)
}

if (way === 'planned') cluster.shutDownOnSignal([], { beforeLeave: stopLoops })
if (way === 'handled') process.on('SIGTERM', () => stopLoops().then(leave))
if (way === 'leave') process.stdin.once('data', leave)
await cluster.ready({ members: 1 })
report('ready')
