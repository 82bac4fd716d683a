import { defaultNetwork } from '@hearsay/virtual'
import { messagesIn } from '../../packages/simulator/src/messages.ts'
import { simulate } from '../../packages/simulator/src/simulate.ts'
import { bareScenario, type RuleSet, ruleSets, settingsOfRules } from './base.ts'

export interface FalseDetectionTask {
  readonly kind: 'swim-false'
  readonly nodes: number
  readonly seconds: number
  readonly seed: number
  readonly rules: RuleSet
  readonly loss: number
  readonly indirectChecks: number
}

export interface FalseDetectionOutcome {
  readonly probes: number
  readonly failed: number
}

/** A member's current probe. */
interface Probe {
  readonly sequence: number
  isAnswered: boolean
}

/**
 * Counts failed probes of living members by watching packets: pings whose ack never reaches the
 * sender.
 */
export function measureFalseDetection(task: FalseDetectionTask): FalseDetectionOutcome {
  const { nodes, seconds, seed, rules, loss, indirectChecks } = task
  const current = new Array<Probe | undefined>(nodes).fill(undefined)
  const begins = new Uint8Array(nodes)
  const outcome = { probes: 0, failed: 0 }
  const scenario = bareScenario(nodes, seconds * 1_000, {
    // All probes take equally long, and nobody is declared failed, since we only look at probes.
    rules: { ...ruleSets[rules], localHealthProbe: false },
    settings: {
      ...settingsOfRules(rules),
      indirectChecks,
      disableTcpPings: true,
      enableCompression: false,
      gossipIntervalMs: 0,
      pushPullIntervalMs: 0,
      reconnectIntervalMs: 0,
      suspicionMultiplier: 1_000,
    },
    network: { ...defaultNetwork, loss },
  })
  simulate(scenario, seed, {
    observe: (event) => {
      if (event.type === 'timer') {
        if (event.kind === 'probe' || event.kind === 'probe-again') begins[event.member] = 1
      } else if (event.type === 'sent' && begins[event.from] === 1) {
        begins[event.from] = 0
        const ping = messagesIn(event.bytes)[0]
        if (ping?.type !== 'ping' || ping.sequence === undefined) return
        const before = current[event.from]
        if (before !== undefined) {
          outcome.probes++
          if (!before.isAnswered) outcome.failed++
        }
        current[event.from] = { sequence: ping.sequence, isAnswered: false }
      } else if (event.type === 'arrived') {
        const probe = current[event.to]
        if (probe === undefined || probe.isAnswered) return
        for (const message of messagesIn(event.bytes)) {
          if (message.type === 'ackResp' && message.sequence === probe.sequence)
            probe.isAnswered = true
        }
      }
    },
  })
  return outcome
}
