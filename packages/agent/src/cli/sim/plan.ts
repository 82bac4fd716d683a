import { randomInt } from 'node:crypto'
import { existsSync } from 'node:fs'
import type { Settings } from '@hearsay/memberlist'
import * as simulator from '@hearsay/simulator'
import { readSettingsFile } from '../../configuration/file.ts'
import type { Values } from '../../configuration/flag.ts'
import { type CommandFailure, usageFailure } from '../../failure.ts'
import { MAX_SEED, SWARM, type scenarioFlags, type simFlags } from './sim-flags.ts'

export type ScenarioValues = Values<typeof scenarioFlags>

export interface Plan {
  readonly title: string
  readonly answers: string
  readonly candidates: readonly simulator.Candidate[]
  readonly seeds: readonly number[]
  /**
   * Returns the scenario for one run of a candidate (a set of settings to compare). This is the
   * candidate's own scenario or, with `--scenario swarm`, a random one generated from the seed.
   */
  readonly scenarioFor: (candidate: simulator.Candidate, seed: number) => simulator.Scenario
}

/**
 * Builds the simulation plan from the flags of `hearsay sim`: the candidates (sets of settings to
 * compare) and the seeds.
 * @throws CommandFailure with exit code 2
 */
export function planOf(values: Values<typeof simFlags>, operands: readonly string[]): Plan {
  const { seed = randomInt(MAX_SEED - values.runs), runs } = values
  if (seed + runs - 1 > MAX_SEED) {
    throw usageFailure(
      `--seed is ${seed}; with ${runs} runs, it can be at most ${MAX_SEED - runs + 1}.`,
    )
  }
  const seeds = Array.from({ length: runs }, (_, index) => seed + index)
  if (values.scenario === SWARM && values.compare.length === 0)
    return swarmPlan(values, operands, seeds)
  const candidates = candidatesOf(values, operands)
  const [first] = candidates
  if (first === undefined) throw usageFailure('There is nothing to run.')
  const named = simulator.namedScenarios.find(({ name }) => name === first.scenario.name)
  return {
    title: `${first.scenario.name}, ${first.scenario.nodes} members`,
    answers: named?.answers ?? 'What does this scenario do?',
    candidates,
    seeds,
    scenarioFor: ({ scenario }) => scenario,
  }
}

export const swarmAnswers =
  'The seed chooses the members, settings and faults at random: does any check fail?'

function swarmPlan(
  values: Values<typeof simFlags>,
  operands: readonly string[],
  seeds: readonly number[],
): Plan {
  refuseWithSwarm(values)
  if (operands.length > 0 || values.sweep.length > 0) {
    throw usageFailure('--scenario swarm draws its own settings. Leave out --sweep and files.')
  }
  const [seed = 0] = seeds
  return {
    title: SWARM,
    answers: swarmAnswers,
    candidates: [{ label: SWARM, scenario: simulator.drawScenario(seed) }],
    seeds,
    scenarioFor: (_, each) => simulator.drawScenario(each),
  }
}

/**
 * Rejects flags such as `--nodes`, whose values `--scenario swarm` generates from the seed.
 * @throws CommandFailure with exit code 2
 */
export function refuseWithSwarm(values: ScenarioValues): void {
  const { nodes, profile, set, rules, loss, delay, checkers, for: forMs } = values
  const given = Object.entries({ nodes, profile, rules, loss, delay, checkers, for: forMs })
    .filter(([, value]) => value !== undefined)
    .map(([name]) => name)
  const [first] = Object.keys(set).length > 0 ? ['set'] : given
  if (first === undefined) return
  throw usageFailure(
    `--scenario swarm draws everything from the seed; it does not take --${first}.`,
  )
}

function candidatesOf(
  values: Values<typeof simFlags>,
  operands: readonly string[],
): simulator.Candidate[] {
  const { compare, sweep } = values
  if (compare.length === 0) {
    const [word] = operands
    if (word !== undefined) {
      throw usageFailure(
        `"${word}" is not a command of sim; expected list, replay, or only flags.`,
        'Use --scenario to choose a scenario, or --compare to compare files.',
      )
    }
    const scenario = scenarioOf(values)
    if (sweep.length === 0) return [{ label: scenario.name, scenario }]
    return swept(scenario, sweep)
  }
  const files = [...compare, ...operands]
  if (sweep.length > 0) throw usageFailure('--compare and --sweep are both given; use one of them.')
  if (files.length < 2)
    throw usageFailure(`--compare has one file, ${files[0] ?? ''}; expected two or more.`)
  if (files.length > simulator.MAX_CANDIDATES) throw tooMany(files.length)
  return files.map((file) => ({
    label: labelOf(file, files),
    flags: `--scenario ${file}`,
    scenario: scenarioOf({ ...values, scenario: file }),
  }))
}

/**
 * Returns the file's base name without `.json` as its label. If another file would get the same
 * label, it returns the path instead.
 */
function labelOf(file: string, files: readonly string[]): string {
  const short = (path: string) => (path.split('/').at(-1) ?? path).replace(/\.json$/, '')
  return files.filter((other) => short(other) === short(file)).length > 1 ? file : short(file)
}

function swept(
  scenario: simulator.Scenario,
  sweep: Values<typeof simFlags>['sweep'],
): simulator.Candidate[] {
  const count = sweep.reduce((product, { values }) => product * values.length, 1)
  if (count > simulator.MAX_CANDIDATES) throw tooMany(count)
  const candidates = simulator.sweepCandidates(
    scenario,
    sweep.map(({ setting, values }) => ({ setting: setting as keyof Settings, values })),
  )
  for (const each of candidates)
    withUsageErrors(() => simulator.checkScenario(each.scenario, `--sweep ${each.label}`))
  return candidates
}

function tooMany(count: number): CommandFailure {
  return usageFailure(
    `This would compare ${count} sets of settings; expected at most ${simulator.MAX_CANDIDATES}.`,
  )
}

/**
 * Loads the scenario that `--scenario` selects by name or path, and applies flags such as `--nodes`
 * on top of it.
 */
export function scenarioOf(values: ScenarioValues): simulator.Scenario {
  const { nodes, profile, set, rules, scenario: given, loss, delay, checkers, for: forMs } = values
  const over: simulator.Over = {
    settings: set,
    network: {
      ...(loss === undefined ? {} : { loss }),
      ...(delay === undefined ? {} : { delayMs: delay }),
    },
    ...(nodes === undefined ? {} : { nodes }),
    ...(profile === undefined ? {} : { profile }),
    ...(rules === undefined ? {} : { rules: simulator.ruleSetOf(rules) }),
    ...(forMs === undefined ? {} : { forMs }),
  }
  const isNamed = simulator.namedScenarios.some(({ name }) => name === given)
  const scenario = isNamed
    ? withUsageErrors(() =>
        simulator.scenarioFrom({ scenario: given }, `--scenario ${given}`, over),
      )
    : scenarioFromFile(given, over)
  return { ...scenario, ...checkedBy(checkers) }
}

/**
 * Returns the scenario fields for `--checkers`. Without checkers, a run can skip the final phase in
 * which it waits for the members to agree.
 */
function checkedBy(checkers: 'all' | 'none' | undefined): Partial<simulator.Scenario> {
  if (checkers === undefined) return {}
  return checkers === 'none' ? { checkers: [], livenessMs: 0, endsAfterMs: 0 } : { checkers: 'all' }
}

const largestFileBytes = 8 << 20

function scenarioFromFile(path: string, over: simulator.Over): simulator.Scenario {
  if (!existsSync(path)) {
    const names = simulator.namedScenarios.map(({ name }) => name).join(', ')
    throw usageFailure(
      `"${path}" is neither a scenario nor a file; the scenarios are ${names}, ${SWARM}.`,
    )
  }
  return withUsageErrors(() =>
    simulator.scenarioFrom(readSettingsFile(path, largestFileBytes), path, over),
  )
}

/** Runs `make`, and turns a `ScenarioError` into a usage error with the same message. */
function withUsageErrors<Value>(make: () => Value): Value {
  try {
    return make()
  } catch (error) {
    if (!(error instanceof simulator.ScenarioError)) throw error
    throw usageFailure(error.message)
  }
}
