import type { Settings } from '@hearsay/memberlist'
import { goRules, ourRules, type Rules, swimRules } from '@hearsay/memberlist/engine'
import { defaultNetwork } from '@hearsay/virtual'
import type { Scenario } from '../../packages/simulator/src/scenario.ts'

/** The three sets of rules that the tables compare. */
export const ruleSets = { swim: swimRules, go: goRules, ours: ourRules } as const
export type RuleSet = keyof typeof ruleSets
export const ruleSetNames: Readonly<Record<RuleSet, string>> = {
  swim: 'SWIM',
  go: "Go's rules",
  ours: 'ours',
}

/** One cell for a figure that both sets of rules should share. It shows both if they differ. */
export function sharedCell(go: string, ours: string): string {
  return go === ours ? ours : `${ours}; ${ruleSetNames.go}: ${go}`
}

/** Go's behaviour as settings: no attempts to reach failed members, no share for user messages. */
export const goSettings: Partial<Settings> = { reconnectIntervalMs: 0, userMessageShare: 0 }

export function settingsOfRules(rules: RuleSet): Partial<Settings> {
  return rules === 'ours' ? {} : goSettings
}

/** A run that is only measured: without checkers, and over as soon as its steps are. */
export function bareScenario(
  nodes: number,
  safetyMs: number,
  parts: Partial<Scenario> & { readonly rules: Rules },
): Scenario {
  return {
    name: 'experiment',
    nodes,
    profile: 'lan',
    settings: {},
    mode: 'bytes',
    network: defaultNetwork,
    start: 'joined',
    settleMs: 0,
    steps: [],
    safetyMs,
    livenessMs: 0,
    checkers: [],
    ...parts,
  }
}
