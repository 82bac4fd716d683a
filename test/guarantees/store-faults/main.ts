// Searches for faults that make the store lose a key or bring one back, in virtual time.
//   npm run store-faults -- [--seeds 1000] [--from 1] [--jobs 2]
//   npm run store-faults -- --faults clock,damage    only these faults
//   npm run store-faults -- --versions release       all members on the last release; or today, mixed
//   npm run store-faults -- --slow-lines             with large values on slow lines
//   npm run store-faults -- --conditional            with clients that race with conditional writes
//   npm run store-faults -- --deploys                with conditional writes during deploys and cuts
//   npm run store-faults -- --seed 17                replays one seed and prints its trace
//   npm run store-faults -- --seed 17 --shrink       the same, without the steps that do not matter
//   npm run store-faults -- --seed 17 --details      also prints statuses and disk operations
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { setImmediate } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { loadBuilds } from './builds.ts'
import { EXCUSES } from './checker.ts'
import { drawDeployPlan } from './conditional/deploys.ts'
import { drawConditionalPlan } from './conditional/plan.ts'
import { drawPlan, FAULTS, type Plan } from './plan.ts'
import { describe, type Outcome, runPlan, shrink } from './run.ts'

const text = { type: 'string' } as const
const flag = { type: 'boolean' } as const
const { values } = parseArgs({
  options: {
    seed: text,
    seeds: text,
    from: text,
    jobs: text,
    job: text,
    faults: text,
    versions: text,
    'slow-lines': flag,
    conditional: flag,
    deploys: flag,
    shrink: flag,
    details: flag,
  },
})

function refuse(sentence: string): never {
  console.error(sentence)
  return process.exit(2)
}

function numberOf(name: 'seed' | 'seeds' | 'from' | 'jobs' | 'job', otherwise: number): number {
  const number = Number(values[name] ?? otherwise)
  return Number.isSafeInteger(number) && number > 0
    ? number
    : refuse(`--${name} takes a whole number from 1 on.`)
}

function choicesOf<Choice extends string>(
  name: 'faults' | 'versions',
  choices: readonly Choice[],
): Choice[] | undefined {
  return values[name]
    ?.split(',')
    .map(
      (given) =>
        choices.find((choice) => choice === given) ??
        refuse(`--${name} takes ${choices.join(', ')}.`),
    )
}

const faults = choicesOf('faults', FAULTS)
const versions = choicesOf('versions', ['today', 'mixed', 'release'] as const)?.[0]
const hasSlowLines = values['slow-lines']
const modes = (['conditional', 'deploys'] as const).filter((name) => values[name] === true)
if (modes.length > 1) refuse('--conditional cannot be combined with --deploys.')
const mode = modes.at(0)
if (mode !== undefined && (faults !== undefined || hasSlowLines === true))
  refuse(`--${mode} has its own faults, and takes neither --faults nor --slow-lines.`)
const planOf = (seed: number): Plan =>
  mode === undefined
    ? drawPlan(seed, { faults, versions, hasSlowLines })
    : { conditional: drawConditionalPlan, deploys: drawDeployPlan }[mode](seed, versions)
const [from, seeds] = [numberOf('from', 1), numberOf('seeds', 1_000)]
const jobs = numberOf('jobs', Math.min(availableParallelism(), 8, Math.ceil(seeds / 500)))

async function replay(seed: number): Promise<void> {
  const builds = await loadBuilds()
  const plan = values.shrink === true ? await shrink(planOf(seed), builds) : planOf(seed)
  const { trace, violations } = await runPlan(
    plan,
    builds,
    values.details === true ? 'details' : 'on',
  )
  const { firstWrites, steps, ...setting } = plan
  const verdicts = violations.map((violation) => `${violation.kind}: ${violation.text}`)
  console.log(
    [
      ...trace,
      '',
      JSON.stringify(setting),
      ...[...firstWrites, ...steps].map(describe),
      '',
      ...verdicts,
    ].join('\n'),
  )
  process.exitCode = violations.length === 0 ? 0 : 1
}

async function runShare(job: number): Promise<void> {
  const builds = await loadBuilds()
  // Missing files and refused writes make many errors. A replay shows their stacks.
  Error.stackTraceLimit = 0
  process.on('disconnect', () => process.exit()).channel?.unref()
  for (let seed = from + job - 1; seed < from + seeds; seed += jobs) {
    // An error that nobody catches would end a real process, and it ends this job.
    const blame = (error: Error): void => console.log(`seed ${seed}: uncaught: ${error.message}`)
    process.on('uncaughtExceptionMonitor', blame)
    const outcome = await runPlan(planOf(seed), builds)
    // Node reports a rejection only when the event loop turns.
    await setImmediate()
    process.off('uncaughtExceptionMonitor', blame)
    const first = outcome.violations.at(0)
    if (first !== undefined) console.log(`seed ${seed}: ${first.kind}: ${first.text}`)
    process.send?.(outcome)
  }
}

async function runAll(): Promise<void> {
  const [, program, ...given] = process.argv
  const execArgv = [...process.execArgv, '--max-semi-space-size=32']
  const outcomes: Outcome[] = []
  const count = (outcome: Outcome): void => void outcomes.push(outcome)
  const children = Array.from({ length: jobs }, (_, index) =>
    fork(program, [...given, '--job', String(index + 1)], { execArgv }).on('message', count),
  )
  await Promise.all(children.map((child) => once(child, 'close')))
  let isUsual = true
  for (const [excuse, meaning] of Object.entries(EXCUSES)) {
    const users = outcomes.filter(({ excuses }) => excuses.some((each) => each === excuse))
    console.log(`${String(users.length).padStart(6)} seeds excused: ${meaning}`)
    // A fault could hide behind an excuse. Chosen faults or versions need some of them far more often.
    const ceiling = 5 + seeds * (excuse === 'own clock' ? 0.05 : 0.005)
    if (users.length <= ceiling || faults !== undefined || versions !== undefined) continue
    console.log(`That is more than the ceiling of ${Math.floor(ceiling)}.`)
    isUsual = false
  }
  const passed = outcomes.filter(({ violations }) => violations.length === 0).length
  if (passed < seeds) {
    const options = (['faults', 'versions'] as const).flatMap((name) =>
      values[name] === undefined ? [] : `--${name} ${values[name]} `,
    )
    if (hasSlowLines === true) options.push('--slow-lines ')
    if (mode !== undefined) options.push(`--${mode} `)
    console.log(`Replay a seed with: npm run store-faults -- ${options.join('')}--shrink --seed N`)
  }
  const steps = outcomes.reduce((sum, outcome) => sum + outcome.steps, 0)
  console.log(
    `Seeds ${from} to ${from + seeds - 1}, ${steps} steps: ${passed} passed, ${seeds - passed} failed`,
  )
  process.exitCode = isUsual && passed === seeds ? 0 : 1
}

if (values.seed !== undefined) await replay(numberOf('seed', 1))
else if (values.job !== undefined) await runShare(numberOf('job', 1))
else await runAll()
