// Runs random deployments of the real toolkit in virtual time, and checks its promises.
//   npm run deployments -- [--seeds 300] [--from 1] [--jobs 2]
//   npm run deployments -- --with pause     only the seeds whose plan matches this pattern
//   npm run deployments -- --coordinator    other plans: with faults of the store, and moves to another
//   npm run deployments -- --hosts          other plans: whole hosts come and go
//   npm run deployments -- --slow-lines     other plans: with bulk data on slow lines, on either store
//   npm run deployments -- --last-release   with the last release: on one coordinator, or rolled from its vote
//   npm run deployments -- --seed 17        replays one seed and prints its trace
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { setImmediate } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { excessesOfSeed, Tally } from './ceilings.ts'
import { drawCoordinatorPlan } from './draw-coordinator-plan.ts'
import { drawHostPlan } from './draw-host-plan.ts'
import { drawPlan } from './draw-plan.ts'
import { drawSlowLinePlan } from './draw-slow-line-plan.ts'
import { EXCUSES } from './excuse-names.ts'
import type { Plan } from './plan.ts'
import { type Outcome, runSeed } from './run.ts'
import usualExcuses from './usual-excuses.json' with { type: 'json' }
import { withLastRelease } from './variants.ts'

/** What a job tells its parent about one seed. */
interface Report extends Omit<Outcome, 'trace'> {
  readonly seed: number
}

const text = { type: 'string' } as const
const { values } = parseArgs({
  options: {
    seed: text,
    seeds: text,
    from: text,
    jobs: text,
    job: text,
    with: text,
    coordinator: { type: 'boolean' },
    hosts: { type: 'boolean' },
    'last-release': { type: 'boolean' },
    'slow-lines': { type: 'boolean' },
  },
})
const otherPlans = {
  coordinator: drawCoordinatorPlan,
  hosts: drawHostPlan,
  'slow-lines': (seed: number) => drawSlowLinePlan(seed, values.coordinator ? 'named' : 'default'),
}
const kinds = (['hosts', 'slow-lines', 'coordinator'] as const).filter(
  (name) => values[name] === true,
)
const kind = kinds.at(0)
const draw = kind === undefined ? drawPlan : otherPlans[kind]
const isMixed = values['last-release'] === true
const planOf = (seed: number): Plan => (isMixed ? withLastRelease(seed, draw(seed)) : draw(seed))
const sample = kinds.find((each) => each !== 'slow-lines') ?? 'plain'
const usual = usualExcuses[sample]
if (kind === 'hosts' && (kinds.length > 1 || isMixed)) {
  console.error('--hosts cannot be combined with --coordinator, --slow-lines or --last-release.')
  process.exit(2)
}

function numberOf(
  name: Exclude<keyof typeof values, 'with' | 'last-release' | keyof typeof otherPlans>,
  otherwise: number,
): number {
  const number = Number(values[name] ?? otherwise)
  if (Number.isSafeInteger(number) && number > 0) return number
  console.error(`--${name} takes a whole number from 1 on.`)
  return process.exit(2)
}

const from = numberOf('from', 1)
const pattern = new RegExp(values.with ?? '')
const range = numberOf('seeds', 300)
const seeds = Array.from({ length: range }, (_, index) => from + index).filter((seed) =>
  pattern.test(JSON.stringify(planOf(seed))),
)
const jobs = numberOf('jobs', Math.min(availableParallelism(), 8))

/** An error that nobody catches would end a real process, so it is a violation too. */
async function runCatching(seed: number): Promise<Outcome> {
  const uncaught = new Set<string>()
  const note = ({ stack }: Error): void => void uncaught.add(`uncaught: ${stack}`)
  process.on('uncaughtException', note)
  const plan = planOf(seed)
  const outcome = await runSeed(seed, plan)
  // Node reports a rejection only when the event loop turns, which could be during the next seed.
  await setImmediate()
  process.off('uncaughtException', note)
  const excesses = excessesOfSeed(outcome.excuses, plan.size, usual)
  return { ...outcome, violations: [...outcome.violations, ...uncaught, ...excesses] }
}

async function replay(seed: number): Promise<void> {
  const { trace, violations } = await runCatching(seed)
  console.log([...trace, '', ...violations].join('\n'))
  process.exitCode = violations.length === 0 ? 0 : 1
}

async function runShare(job: number): Promise<void> {
  // Refused connections and the like make many errors. A replay shows their stacks.
  Error.stackTraceLimit = 0
  // Without its parent, a job would go on and report each seed as a failure.
  process.on('disconnect', () => process.exit()).channel?.unref()
  // The large seeds are evenly spaced, so plain turns would give them all to one job.
  for (const seed of seeds.filter((each) => (each + Math.floor(each / 100)) % jobs === job - 1)) {
    const { violations, excuses } = await runCatching(seed)
    for (const violation of violations) console.log(`seed ${seed}: ${violation}`)
    process.send?.({ seed, violations, excuses } satisfies Report)
  }
}

/** Prints how the excuses were used, and returns whether all are within their ceilings. */
function judgeExcuses(reports: readonly Report[]): boolean {
  const tally = new Tally(range, usual)
  for (const { seed, excuses } of reports) tally.add(excuses, planOf(seed).size)
  console.log(tally.table)
  if (kind !== 'slow-lines' && !isMixed && reports.length === range && range >= usual.seeds) {
    console.log(
      'To recalibrate, put this into test/guarantees/virtual-deployments/usual-excuses.json:',
    )
    console.log(`"${sample}": ${JSON.stringify(tally.usage)}`)
  }
  for (const excuse of tally.excessive) {
    const users = reports.filter(({ excuses }) => excuses.some(([each]) => each === excuse))
    const examples = users.slice(0, 10).map(({ seed }) => seed)
    console.log(
      `Too many seeds need ${excuse} (${EXCUSES[excuse]}), such as ${examples.join(', ')}`,
    )
  }
  return tally.excessive.length === 0
}

async function runAll(): Promise<void> {
  const [, program, ...given] = process.argv
  const execArgv = [...process.execArgv, '--max-semi-space-size=64']
  const reports: Report[] = []
  const count = (report: Report): void => void reports.push(report)
  const children = Array.from({ length: jobs }, (_, index) =>
    fork(program, [...given, '--job', String(index + 1)], { execArgv }).on('message', count),
  )
  await Promise.all(children.map((child) => once(child, 'close')))
  const passed = reports.filter(({ violations }) => violations.length === 0).length
  const isUsual = judgeExcuses(reports)
  const isGood = isUsual && passed === seeds.length
  const flags = [...kinds, ...(isMixed ? ['last-release'] : [])]
  const replayed = `npm run deployments -- ${flags.map((each) => `--${each} `).join('')}--seed N`
  if (!isGood) {
    const quoted = given.map((each) => (/^[\w=-]+$/.test(each) ? each : JSON.stringify(each)))
    console.log(`Repeat this run with: npm run deployments -- ${quoted.join(' ')}`)
    console.log(`Replay a seed with: ${replayed}`)
  }
  const excess = isUsual ? '' : ', and an excuse is above its ceiling'
  console.log(`${passed} passed, ${seeds.length - passed} failed${excess}`)
  process.exitCode = isGood ? 0 : 1
}

if (values.seed !== undefined) await replay(numberOf('seed', 1))
else if (values.job !== undefined) await runShare(numberOf('job', 1))
else await runAll()
