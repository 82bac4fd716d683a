import type { Settings } from '@hearsay/memberlist'
import type { Rules } from '@hearsay/memberlist/engine'
import { ourRules } from '@hearsay/memberlist/engine'
import { defaultNetwork } from '@hearsay/virtual'
import { calls } from '../calls.generated.ts'
import type { Network, Scenario } from '../scenario.ts'

/** The parameters of a named scenario. */
export interface ScenarioRequest {
  readonly nodes: number
  readonly profile: Scenario['profile']
  readonly settings: Partial<Settings>
  readonly rules?: Rules | undefined
  readonly network?: Partial<Network> | undefined
  /** How long faults last, in virtual ms. Default: `NamedScenario.forMs`. */
  readonly forMs?: number | undefined
}

/** A named scenario: a question, and the run that answers it. */
export interface NamedScenario {
  readonly name: string
  /** The question that the scenario answers. */
  readonly answers: string
  /** How long faults last by default. */
  readonly forMs: number
  readonly build: (request: ScenarioRequest) => Scenario
}

type Parts = Partial<Scenario> & Pick<Scenario, 'steps'>

/** @param parts returns the steps and other fields that are specific to this scenario */
export function namedScenario(
  name: string,
  answers: string,
  forMs: number,
  parts: (request: ScenarioRequest, forMs: number) => Parts,
): NamedScenario {
  function build(request: ScenarioRequest): Scenario {
    calls.check('NamedScenario.build', arguments)
    const {
      nodes,
      profile,
      settings,
      rules = ourRules,
      network,
    } = calls.copy('NamedScenario.build', request)
    const lastsMs = request.forMs ?? forMs
    const special = parts(request, lastsMs)
    return {
      name,
      nodes,
      profile,
      settings,
      rules,
      mode: 'bytes',
      start: 'joined',
      settleMs: 0,
      safetyMs: lastsMs,
      checkers: 'all',
      ...special,
      network: { ...defaultNetwork, ...special.network, ...network },
    }
  }
  return { name, answers, forMs, build }
}

/** Converts a share of the cluster to a number of members: at least one, but never all. */
export function shareOf(nodes: number, share: number): number {
  return Math.max(1, Math.min(nodes - 1, Math.round(nodes * share)))
}
