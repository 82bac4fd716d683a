import { writeFileSync } from 'node:fs'
import * as simulator from '@hearsay/simulator'
import { single } from '../../configuration/flag.ts'
import { readPath } from '../../configuration/path.ts'
import { exitCodes, usageFailure } from '../../failure.ts'
import { printable } from '../../output/printable.ts'
import { ProgressLine } from '../../output/progress.ts'
import type { ProcessIo } from '../../output/streams.ts'
import { refuseWithSwarm, type ScenarioValues, scenarioOf } from '../sim/plan.ts'
import { progressText } from '../sim/progress.ts'
import { checkWritable } from '../sim/report-file.ts'
import { MAX_SEED, SWARM, scenarioFlags } from '../sim/sim-flags.ts'
import { command } from './command.ts'

const flags = {
  ...scenarioFlags,
  shrink: single(
    'FILE.json',
    'make a failing run as small as possible, and write its scenario to this file',
    readPath,
  ),
}

export const simReplay = command({
  description:
    'The same version, scenario and seed give exactly the same run, with the same hash. Use the same flags as for the first run. Exits with 1 if a check failed.',
  operands: [{ form: '<seed...>', meaning: 'seeds that `hearsay sim` printed' }],
  flags,
  examples: [
    ['hearsay sim replay 4711', 'the default scenario with that seed'],
    [
      'hearsay sim replay 4711 --scenario churn --shrink small.json',
      'also reduce a failing run to a smaller scenario',
    ],
  ],
  run: ({ values, operands, output, io }) => {
    const seeds = operands.map(readSeed)
    if (values.shrink !== undefined) checkWritable('--shrink', values.shrink)
    const scenarioFor = scenarioReader(values)
    const replays = seeds.map((seed) => {
      output.narrate(`seed ${seed}`)
      const scenario = scenarioFor(seed)
      const result = simulator.simulate(scenario, seed, { stopAtViolation: false })
      const { hash, events, virtualMs, violations, faults } = result
      const [first] = violations
      const trace = first === undefined ? [] : simulator.traceAround(scenario, seed, first)
      return { seed, hash, events, virtualMs, violations, faults, trace }
    })
    output.list(
      replays,
      ['SEED', 'HASH', 'EVENTS', 'CHECKERS'],
      ({ seed, hash, events, violations }) => [
        String(seed),
        hash,
        String(events),
        checkersText(violations),
      ],
    )
    const failed = replays.filter(({ violations }) => violations.length > 0)
    if (output.format === 'table')
      for (const { trace } of failed) output.lines(['', ...trace.map(printable)])
    const [first] = failed
    if (values.shrink !== undefined) {
      output.narrate(
        first === undefined
          ? 'No checker failed, so there is nothing to shrink.'
          : writeShrunk(values.shrink, scenarioFor(first.seed), first.seed, io),
      )
    }
    return first === undefined ? exitCodes.done : exitCodes.failed
  },
})

function scenarioReader(values: ScenarioValues): (seed: number) => simulator.Scenario {
  if (values.scenario === SWARM) {
    refuseWithSwarm(values)
    return simulator.drawScenario
  }
  const scenario = scenarioOf(values)
  return () => scenario
}

const SHRINK_RUNS = 400

function writeShrunk(
  path: string,
  scenario: simulator.Scenario,
  seed: number,
  { stderr }: ProcessIo,
): string {
  const line = new ProgressLine(stderr)
  const startedAt = performance.now()
  const progress = (runs: number) => {
    const passedMs = performance.now() - startedAt
    line.show(progressText(runs / SHRINK_RUNS, runs, SHRINK_RUNS, passedMs))
    return true
  }
  const shrunk =
    simulator.shrink(scenario, seed, { maxRuns: SHRINK_RUNS, progress })?.scenario ?? scenario
  line.clear()
  writeFileSync(path, `${simulator.scenarioText(shrunk)}\n`)
  const { nodes, steps, safetyMs } = shrunk
  return `${path} still fails: ${nodes} members, ${steps.length} steps, ${safetyMs / 1_000} s. Run it with: hearsay sim replay ${seed} --scenario ${path}`
}

function readSeed(text: string): number {
  const seed = /^\d{1,10}$/.test(text) ? Number(text) : Number.NaN
  if (seed <= MAX_SEED) return seed
  throw usageFailure(`The seed is "${text}"; expected a whole number from 0 to ${MAX_SEED}.`)
}

function checkersText(violations: simulator.RunResult['violations']): string {
  const counts = new Map<string, number>()
  for (const { checker } of violations) counts.set(checker, (counts.get(checker) ?? 0) + 1)
  if (counts.size === 0) return 'all passed'
  return [...counts]
    .map(([checker, count]) => (count === 1 ? checker : `${checker} (${count} times)`))
    .join(', ')
}
