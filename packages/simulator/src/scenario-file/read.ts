import { parseJsonInput } from '@hearsay/input'
import { lan, local, MemberlistError, type Optional, type Settings, wan } from '@hearsay/memberlist'
import { goRules, ourRules, type Rules, swimRules } from '@hearsay/memberlist/engine'
import { resolveSettings } from '@hearsay/memberlist/internal'
import { defaultNetwork } from '@hearsay/virtual'
import type { z } from 'zod'
import { calls } from '../calls.generated.ts'
import type { Network, Scenario } from '../scenario.ts'
import { namedScenarios } from '../scenarios/all.ts'
import type { ScenarioRequest } from '../scenarios/named-scenario.ts'
import { explain } from './explain.ts'
import { fileSchema, type ScenarioFile, type VariantFile, variantSchema } from './schema.ts'
import { checkTogether } from './together.ts'

/** The error for a scenario that cannot run. The message says what is wrong with it. */
export class ScenarioError extends Error {
  override readonly name = 'ScenarioError'
}

export const profiles = { lan, wan, local } as const

/** The number of members if nothing else is given. */
const DEFAULT_NODES = 100

const namedRules = { ours: ourRules, go: goRules, swim: swimRules } as const

/** Values that override those of a file. */
export type Over = Optional<ScenarioRequest>

/**
 * Reads a scenario from the text of a file. The file either defines its own steps, or varies a
 * named scenario.
 * @param source the name of the file in error messages
 * @param over values that override those in the file
 * @throws ScenarioError
 */
export function readScenario(text: string, source: string, over: Over = {}): Scenario {
  calls.check('readScenario', arguments)
  return scenarioFrom(parse(text, source), source, over)
}

/** Like `readScenario`, for a value that is parsed already. */
export function scenarioFrom(value: unknown, source: string, over: Over = {}): Scenario {
  calls.check('scenarioFrom', arguments)
  const copy = calls.copy('scenarioFrom', over)
  const scenario = isOwn(value)
    ? complete(checked(fileSchema, value, source), copy)
    : vary(checked(variantSchema, value, source), copy)
  checkScenario(scenario, source)
  return scenario
}

/**
 * Whether the file defines a scenario with its own steps, instead of varying a named one. Also true
 * for a value that is not an object, which the schema then rejects.
 */
function isOwn(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return true
  return ['name', 'steps', 'safetyMs'].some((field) => field in value)
}

function checked<File>(schema: z.ZodType<File>, value: unknown, source: string): File {
  const result = schema.safeParse(value)
  if (!result.success) throw new ScenarioError(`${source}: ${explain(value, result.error)}`)
  return result.data
}

/**
 * Checks fields against each other: settings that exclude each other, unknown members, steps after
 * the end.
 * @throws ScenarioError
 */
export function checkScenario(scenario: Scenario, source: string): void {
  checkSettings(scenario, source)
  const problem = checkTogether(scenario)
  if (problem !== undefined) throw new ScenarioError(`${source}: ${problem}`)
}

export function ruleSetOf(name: keyof typeof namedRules): Rules {
  return namedRules[name]
}

function parse(text: string, source: string): unknown {
  try {
    return parseJsonInput(text, source)
  } catch (error) {
    throw new ScenarioError((error as Error).message)
  }
}

function complete(file: ScenarioFile, { forMs, ...over }: Over): Scenario {
  const { $schema: _, ...given } = file
  return {
    mode: 'bytes',
    start: 'joined',
    settleMs: 0,
    steps: [],
    checkers: 'all',
    ...given,
    profile: over.profile ?? given.profile ?? 'lan',
    nodes: over.nodes ?? given.nodes,
    settings: { ...given.settings, ...over.settings },
    rules: over.rules ?? rulesOf(given.rules),
    network: { ...defaultNetwork, ...given.network, ...over.network },
    safetyMs: forMs ?? given.safetyMs,
  } as Scenario
}

/**
 * Builds a named scenario, with the values from the file and from `over` in place of its defaults.
 */
function vary(file: VariantFile, over: Over): Scenario {
  const { scenario = 'crash', nodes = DEFAULT_NODES, profile = 'lan', rules, ...given } = file
  const named = namedScenarios.find(({ name }) => name === scenario)
  if (named === undefined) throw new ScenarioError(`there is no scenario ${scenario}`)
  return named.build({
    nodes: over.nodes ?? nodes,
    profile: over.profile ?? profile,
    rules: over.rules ?? rulesOf(rules),
    forMs: over.forMs,
    settings: { ...(given.settings as Partial<Settings>), ...over.settings },
    network: { ...(given.network as Partial<Network>), ...over.network },
  })
}

function rulesOf(given: ScenarioFile['rules']): Rules {
  if (given === undefined) return ourRules
  return typeof given === 'string' ? namedRules[given] : { ...ourRules, ...given }
}

function checkSettings({ profile, settings }: Scenario, source: string): void {
  try {
    resolveSettings({ ...profiles[profile](), ...settings })
  } catch (error) {
    if (!(error instanceof MemberlistError)) throw error
    throw new ScenarioError(`${source}: settings.${error.message}`)
  }
}
