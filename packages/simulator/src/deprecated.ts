// The rule names of the first release, which are kept so that scenarios written for it still run.
import type { Rules } from '@hearsay/memberlist/engine'

/**
 * The old switches for individual protocol improvements. The single switch `beyondGo` has replaced
 * them.
 */
export const deprecatedRules = [
  'earlyNack',
  'refuteAgain',
  'accuseAgain',
  'leastConfirmations',
  'freshSuspicion',
  'boundedIncarnations',
  'checkedAcks',
  'checkedVersions',
  'earlyReclaim',
  'catchUp',
  'digests',
  'reconnect',
  'clockIncarnation',
  'noticedPauses',
] as const

/**
 * @deprecated Use `beyondGo`, the single switch for all our changes to Go's protocol. A scenario
 * that sets all of these old switches to false turns `beyondGo` off. Any other combination has no
 * effect.
 */
type DeprecatedRules = { readonly [Name in (typeof deprecatedRules)[number]]?: boolean }

export type ScenarioRules = Rules & DeprecatedRules

let hasWarned = false

/** Replaces deprecated switches by `beyondGo`, and warns once. */
export function currentRules(rules: ScenarioRules): Rules {
  const given = deprecatedRules.filter((name) => name in rules)
  if (given.length === 0) return rules
  const { suspicion, localHealthProbe, localHealthSuspicion, buddySystem } = rules
  const beyondGo = rules.beyondGo !== false && deprecatedRules.some((name) => rules[name] !== false)
  if (!hasWarned) {
    hasWarned = true
    const text = `beyondGo has replaced the rules ${given.join(', ')}, and is ${beyondGo} in this run.`
    process.emitWarning(text, 'DeprecationWarning')
  }
  return { suspicion, localHealthProbe, localHealthSuspicion, buddySystem, beyondGo }
}
