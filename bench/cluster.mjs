// Many members join one seed at once, ours and Go's in turn: how long until all see all, and what it costs.
//   npm run bench -- cluster
//   npm run bench -- cluster --members 1000 --go 0 --rest 600
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Process } from './support/process.mjs'
import { median, progress, Report, readFlags, whole } from './support/report.mjs'

const flags = readFlags('Many members join at once', {
  members: [100, 'members, the seed included'],
  turns: [3, 'runs of each kind; one fewer for the cases under stress'],
  state: [256, 'KiB of user state in the second case'],
  rest: [10, 'seconds at rest, after the last run of the first case'],
  limit: [90, 'seconds after which a run is given up'],
  go: [1, '0: ours alone'],
  simulated: [5, 'seeds in the simulator; 0: none'],
})
/** For what the joining has left in the queues to be gossiped. */
const SETTLE_MS = 10_000
const POLL_MS = 100
/** The starved seed stands still and runs in turn. It can still answer a probe in time. */
const STOPPED_MS = 190
const RUNNING_MS = 10
const SIMULATED_SIZES = [200, 500]
const stressTurns = Math.max(1, flags.turns - 1)

const report = new Report('Many members join at once', flags, {
  setup: `${flags.members} members talk over loopback, with the default settings for a LAN. The seed runs in one process, and all other members share a second process`,
  stress: `user state consists of random bytes. A starved seed is paused for ${STOPPED_MS} ms out of every ${STOPPED_MS + RUNNING_MS} ms`,
  figures: `medians. The number of runs is ${flags.turns} for the rows "No user state", and ${stressTurns} for the rows with user state or a starved seed. The CPU time is that of both processes together`,
  idle: `the idle CPU usage is measured in only one run, for ${flags.rest} s. That measurement begins ${SETTLE_MS / 1_000} s after all members see each other. False suspicions are counted over that whole run, which has no user state and no starved seed`,
})

const contestants = [
  ...(flags.go ? [{ name: 'Go', start: () => Process.go() }] : []),
  { name: 'hearsay', start: () => Process.node(flags) },
]
const cases = [
  { title: 'No user state', turns: flags.turns, rests: true },
  {
    title: `${flags.state} KiB of user state`,
    turns: stressTurns,
    stateBytes: flags.state * 1_024,
  },
  { title: 'A starved seed', turns: stressTurns, isStarved: true },
]

const results = []
for (const each of cases) {
  const runs = contestants.map(() => [])
  for (let turn = 1; turn <= each.turns; turn++) {
    for (const [index, { name, start }] of contestants.entries()) {
      progress(`${each.title}: ${name}, run ${turn} of ${each.turns}`)
      runs[index].push(await measure(start, each, each.rests && turn === each.turns))
    }
  }
  results.push(runs)
}
show()
if (flags.simulated > 0) showSimulated()
report.finish()

async function measure(start, { stateBytes, isStarved }, rests) {
  const both = [await start(), await start()]
  const [seed, others] = both
  const cpuSeconds = async () => ((await seed.cpuUs()) + (await others.cpuUs())) / 1e6
  let starving
  try {
    const settings = { compression: true, log: true, stateBytes }
    const { addresses } = await seed.call('start', { ...settings, members: 1, name: 'seed' })
    await others.call('start', { ...settings, members: flags.members - 1 })
    const [cpuBefore, began] = [await cpuSeconds(), performance.now()]
    if (isStarved) starving = starve(seed)
    await others.call('join', { target: addresses[0] })
    const seconds = await untilAllSeeAll(both, began)
    await starving?.stop()
    const cpu = (await cpuSeconds()) - cpuBefore
    const { streams } = await seed.call('verdicts')
    return { seconds, cpu, streams, rest: rests ? await rest(both, cpuSeconds) : undefined }
  } finally {
    await starving?.stop()
    for (const each of both) each.kill()
  }
}

function starve(process) {
  let isOver = false
  const running = (async () => {
    while (!isOver) {
      process.kill('SIGSTOP')
      await sleep(STOPPED_MS)
      process.kill('SIGCONT')
      await sleep(RUNNING_MS)
    }
  })()
  return {
    stop: () => {
      isOver = true
      return running
    },
  }
}

/** Seconds, or the limit if the run was given up. */
async function untilAllSeeAll([seed, others], began) {
  const seesAll = async (process) => (await process.call('counts')).fewest === flags.members
  const elapsed = () => (performance.now() - began) / 1e3
  while (elapsed() < flags.limit) {
    if ((await seesAll(others)) && (await seesAll(seed))) return elapsed()
    await sleep(POLL_MS)
  }
  return flags.limit
}

async function rest(both, cpuSeconds) {
  await sleep(SETTLE_MS)
  const [cpuBefore, began] = [await cpuSeconds(), performance.now()]
  await sleep(flags.rest * 1_000)
  const percent = (1e5 * ((await cpuSeconds()) - cpuBefore)) / (performance.now() - began)
  const verdicts = await Promise.all(both.map((each) => each.call('verdicts')))
  return { percent, suspected: verdicts[0].suspected + verdicts[1].suspected }
}

function show() {
  const of = (runs, figure) => median(runs.map((run) => run[figure]))
  const seconds = (value) => (value >= flags.limit ? `over ${flags.limit}` : value.toFixed(1))
  const rows = cases.flatMap(({ title, isStarved }, index) => {
    const row = (name, cell) => [`${title}: ${name}`, ...results[index].map(cell)]
    return [
      row('time until all members see each other, s', (runs) => seconds(of(runs, 'seconds'))),
      isStarved
        ? row('connections to the seed', (runs) => whole(of(runs, 'streams')))
        : row('CPU time for the join, s', (runs) => of(runs, 'cpu').toFixed(1)),
    ]
  })
  const rested = results[0].map((runs) => runs.at(-1).rest)
  report.table(
    [`${whole(flags.members)} members`, ...contestants.map(({ name }) => name)],
    [
      ...rows,
      ['Idle after the join: CPU, % of a core', ...rested.map(({ percent }) => percent.toFixed(1))],
      ['False suspicions of failure (one run)', ...rested.map(({ suspected }) => whole(suspected))],
    ],
  )
  report.keep('runs', results)
  const [go, ours] = results[0].map((runs) => of(runs, 'seconds'))
  if (flags.go) report.keep('headline', { ours, go })
}

function showSimulated() {
  const program = join(import.meta.dirname, 'support/simulate.mjs')
  const rows = SIMULATED_SIZES.map((nodes) => {
    progress(`${nodes} members in the simulator`)
    const times = Array.from({ length: flags.simulated }, (_, index) => {
      const task = {
        scenario: 'bootstrap',
        nodes,
        seed: index + 1,
        forMs: 60_000,
        untilAllKnow: true,
      }
      return (
        JSON.parse(execFileSync(process.execPath, [program, JSON.stringify(task)])).allKnowMs / 1e3
      )
    })
    return [`${nodes} members`, median(times).toFixed(1), Math.max(...times).toFixed(1)]
  })
  report.table(
    [
      `hearsay in the simulator, ${flags.simulated} runs`,
      'Time until all members see each other, median, s',
      'Slowest run, s',
    ],
    rows,
  )
}
