// Runs random deployments of the real toolkit in virtual time, and checks its promises.
//   npm run deployments -- [--seeds 500] [--from 1] [--jobs 2]
//   npm run deployments -- --seed 17        replays one seed and prints its trace
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { setImmediate } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { type Outcome, runSeed } from './run.ts'

const text = { type: 'string' } as const
const { values } = parseArgs({
  options: { seed: text, seeds: text, from: text, jobs: text, job: text },
})

function numberOf(name: keyof typeof values, otherwise: number): number {
  const number = Number(values[name] ?? otherwise)
  if (Number.isSafeInteger(number) && number > 0) return number
  console.error(`--${name} takes a whole number from 1 on.`)
  return process.exit(2)
}

const from = numberOf('from', 1)
const seeds = numberOf('seeds', 500)
const jobs = numberOf('jobs', Math.min(availableParallelism(), 8))

/** An error that nobody catches would end a real process, so it is a violation too. */
async function runCatching(seed: number): Promise<Outcome> {
  const uncaught = new Set<string>()
  const note = ({ stack }: Error): void => void uncaught.add(`uncaught: ${stack}`)
  process.on('uncaughtException', note)
  const { trace, violations } = await runSeed(seed)
  // Node reports a rejection only when the event loop turns, which could be during the next seed.
  await setImmediate()
  process.off('uncaughtException', note)
  return { trace, violations: [...violations, ...uncaught] }
}

async function replay(seed: number): Promise<void> {
  const { trace, violations } = await runCatching(seed)
  console.log([...trace, '', ...violations].join('\n'))
  process.exitCode = violations.length === 0 ? 0 : 1
}

async function runShare(job: number): Promise<void> {
  // Refused connections and the like make many errors. A replay shows their stacks.
  Error.stackTraceLimit = 0
  for (let seed = from + job - 1; seed < from + seeds; seed += jobs) {
    const { violations } = await runCatching(seed)
    for (const violation of violations) console.log(`seed ${seed}: ${violation}`)
    if (violations.length === 0) process.send?.('passed')
  }
}

async function runAll(): Promise<void> {
  const [, program, ...given] = process.argv
  const execArgv = [...process.execArgv, '--max-semi-space-size=64']
  let passed = 0
  const children = Array.from({ length: jobs }, (_, index) =>
    fork(program, [...given, '--job', String(index + 1)], { execArgv }).on(
      'message',
      () => passed++,
    ),
  )
  await Promise.all(children.map((child) => once(child, 'close')))
  if (passed < seeds) console.log('Replay a seed with: npm run deployments -- --seed N')
  console.log(`${passed} passed, ${seeds - passed} failed`)
  process.exitCode = passed === seeds ? 0 : 1
}

if (values.seed !== undefined) await replay(numberOf('seed', 1))
else if (values.job !== undefined) await runShare(numberOf('job', 1))
else await runAll()
