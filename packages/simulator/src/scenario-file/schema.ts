import { type SettingDefinition, settingDefinitions } from '@hearsay/memberlist'
import { ourRules } from '@hearsay/memberlist/engine'
import { z } from 'zod'
import { checkerNames } from '../checkers/all.ts'
import { namedScenarios } from '../scenarios/all.ts'
import { networkSchema } from './network.ts'
import { durationMs, flag, oneOf, share, text, whole } from './primitives.ts'
import { stepSchema } from './steps.ts'

export const ruleSets = ['ours', 'go', 'swim'] as const

function settingSchema({ default: value, min = 0, max, meaning }: SettingDefinition) {
  if (typeof value === 'boolean') return flag.optional().describe(meaning)
  return whole(min, max ?? Number.MAX_SAFE_INTEGER)
    .optional()
    .describe(`${meaning} Default (lan): ${value}.`)
}

const settings = z
  .strictObject(
    Object.fromEntries(
      Object.entries(settingDefinitions).map(([name, definition]) => [
        name,
        settingSchema(definition),
      ]),
    ),
  )
  .meta({ id: 'settings' })

const ruleSwitches = z.strictObject(
  Object.fromEntries(Object.keys(ourRules).map((name) => [name, flag.optional()] as const)),
)

const nodes = whole(2, 100_000).describe('The initial number of members.')

/** The fields that both kinds of scenario file may have. Command-line flags override them. */
const common = {
  $schema: z.string().optional().describe('Where an editor finds this schema.'),
  profile: oneOf(['lan', 'wan', 'local']).optional().describe('The preset of gossip settings.'),
  settings: settings.optional().describe('Single settings that replace those of the profile.'),
  rules: z
    .union([oneOf(ruleSets), ruleSwitches], {
      error: `one of ${ruleSets.join(', ')}, or an object of switches (${Object.keys(ourRules).join(', ')})`,
    })
    .optional()
    .describe("The protocol variant: this project's, Go's, or SWIM without Lifeguard."),
  network: networkSchema.optional().describe('The network conditions for all members.'),
}

const scenarioNames = namedScenarios.map(({ name }) => name) as [string, ...string[]]

/** The schema of a file that runs a named scenario with different settings. */
export const variantSchema = z.strictObject({
  ...common,
  scenario: oneOf(scenarioNames)
    .optional()
    .describe('The name of a built-in scenario. Default: crash.'),
  nodes: nodes.optional(),
})

/** The schema of a file that defines a scenario with its own steps. */
export const fileSchema = z.strictObject({
  ...common,
  name: text(100).describe('The name of the scenario in reports.'),
  nodes,
  mode: oneOf(['bytes', 'messages']).optional(),
  start: oneOf(['joined', 'bootstrap'])
    .optional()
    .describe('Whether all members know each other from the start, or all join the first one.'),
  settleMs: durationMs.optional().describe('How long the members run before the steps begin.'),
  clockDrift: share
    .optional()
    .describe('Monotonic clocks run up to this share too fast or too slow. Default: 0.'),
  steps: z
    .array(stepSchema, { error: 'a list of steps' })
    .max(10_000, 'at most 10000 steps')
    .optional()
    .describe(
      'The faults and other steps. Their times are in milliseconds from the start of the faults.',
    ),
  safetyMs: durationMs.describe('How long faults last; after that the network is healed.'),
  livenessMs: durationMs
    .optional()
    .describe('How long after the faults end all members must agree.'),
  endsAfterMs: durationMs.optional().describe('How long the run continues after the faults end.'),
  checkers: z
    .union([z.literal('all'), z.array(oneOf(checkerNames)).readonly()], {
      error: `"all", or a list of ${checkerNames.join(', ')}`,
    })
    .optional()
    .describe('The invariants to check. Default: all.'),
  keyValue: flag.optional().describe('Whether members keep a key/value replica, too.'),
  zones: whole(1, 100)
    .optional()
    .describe('The number of zones. Members gossip mostly within their own zone.'),
})

export type ScenarioFile = z.infer<typeof fileSchema>
export type VariantFile = z.infer<typeof variantSchema>

/**
 * Builds the JSON schema for editors, which the package ships as `scenario.schema.json`. A
 * sub-schema with an id appears in it only once, however often it is used. We assign those ids
 * ourselves, because generated ones would be numbers that all change with each new setting.
 */
export function jsonSchema(): object {
  return z.toJSONSchema(z.union([fileSchema, variantSchema]), {
    target: 'draft-7',
    io: 'input',
  })
}
