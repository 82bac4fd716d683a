import { MemberlistError } from '@hearsay/memberlist'
import type { Scenario } from './scenario.ts'

/**
 * Refuses a scenario that a program has written out itself, if a run could not begin or end. The
 * schema of scenario files is stricter, and too large to load into every worker.
 */
export function checkRunnable(call: string, scenario: Partial<Scenario>): void {
  const { nodes = 0, profile, rules, network, steps, checkers, safetyMs } = scenario
  const isValid = {
    nodes: Number.isInteger(nodes) && nodes > 0,
    profile,
    rules,
    'network.delayMs': network?.delayMs,
    steps: steps?.every((step) => 'at' in step && 'do' in step),
    checkers,
    safetyMs: Number.isFinite(safetyMs),
    livenessMs: Number.isFinite(scenario.livenessMs ?? 0),
    endsAfterMs: Number.isFinite(scenario.endsAfterMs ?? 0),
    zones: Number.isFinite(scenario.zones ?? 1),
  }
  for (const [name, value] of Object.entries(isValid)) {
    if (value) continue
    const text = `${call}: The scenario's ${name} is missing or out of range. Build the scenario with scenarioFrom, which fills in the defaults.`
    throw new MemberlistError('ERR_CONFIG', text, { data: { name } })
  }
}

/** The number of members that ever run in the scenario, including those that join later. */
export function capacityOf({ nodes, steps }: Scenario): number {
  return steps.reduce((sum, step) => sum + (step.do === 'join' ? step.count : 0), nodes)
}
