import type { Scenario } from '../../packages/simulator/src/scenario.ts'
import { meanEstimate } from '../../packages/simulator/src/statistics/estimate.ts'
import { goSettings, type RuleSet, ruleSetNames, ruleSets } from './base.ts'
import type { ClusterOutcome } from './cluster-measure.ts'
import type { Experiment } from './experiment.ts'

const columns = ['go', 'ours'] as const satisfies readonly RuleSet[]

const faults = [
  {
    name: 'nothing received, 20 s on, 20 s off',
    step: (count: number) => ({
      at: 10_000,
      do: 'lossy',
      who: { draw: count },
      direction: 'in',
      loss: 1,
      onMs: 20_000,
      offMs: 20_000,
    }),
  },
  {
    name: '80 % of what they send is lost',
    step: (count: number) => ({
      at: 10_000,
      do: 'lossy',
      who: { draw: count },
      direction: 'out',
      loss: 0.8,
    }),
  },
] as const satisfies readonly {
  name: string
  step: (count: number) => Scenario['steps'][number]
}[]

export const rapidStability: Experiment = {
  name: 'rapid-stability',
  title: 'Rapid: one-way loss at 10 of 1,000',
  published:
    'Rapid (ATC 2018), evaluation: 10 of 1,000 processes lose what comes to them, 20 s on and 20 s off; or 80 % of what they send. memberlist oscillates and never removes all of them.',
  assumptions: [
    'LAN settings. The loss begins after 10 s and lasts to the end, at 130 s (300 s in the full form). It affects streams too.',
    'A view change is a join or a failure that a member reports, summed over all members. The other 990 members are healthy.',
  ],
  run: async (context) => {
    const isShort = context.form === 'short'
    const nodes = isShort ? 100 : NODES
    const runs = { short: 1, moderate: 1, full: 10 }[context.form]
    const rows: string[][] = []
    const claims: { text: string; holds: boolean; isRequired: boolean }[] = []
    for (const { name, step } of faults) {
      const removed: number[] = []
      for (const rules of columns) {
        const tasks = Array.from({ length: runs }, (_, index) => ({
          ...{
            kind: 'cluster',
            nodes,
            seed: index + 1,
            rules: ruleSets[rules],
            safetyMs: context.form === 'full' ? 300_000 : 130_000,
          },
          ...{ settings: rules === 'go' ? goSettings : {}, steps: [step(nodes / 100)] },
        }))
        const outcomes = await context.measure<ClusterOutcome>(tasks)
        const changes = meanEstimate(outcomes.map(({ viewChanges }) => viewChanges)).value
        const atHealthy = meanEstimate(
          outcomes.map(({ falsePositives }) => falsePositives.aboutHealthyAtHealthy),
        ).value
        const atFaulty = meanEstimate(
          outcomes.map(({ falsePositives }) => falsePositives.aboutHealthyAtDisturbed),
        ).value
        removed.push(atHealthy)
        rows.push([
          rules === columns[0] ? name : '',
          ruleSetNames[rules],
          Math.round(changes).toLocaleString('en-US'),
          digits(atHealthy),
          digits(atFaulty),
        ])
      }
      claims.push({
        text: `${name}: no healthy member is removed at a healthy one: ${digits(removed[1] ?? 0)} such failures in a run, ${digits(removed[0] ?? 0)} by Go's rules`,
        holds: removed[1] === 0,
        isRequired: false,
      })
    }
    return {
      headings: ['fault', 'rules', 'view changes', 'healthy failed at healthy', 'at the faulty'],
      rows,
      charts: [],
      claims,
      size: `${nodes.toLocaleString('en-US')} members, ${runs} ${runs === 1 ? 'run' : 'runs'} each`,
      remarks: [
        "Nothing received: hearsay reports more view changes because it tries failed members again. A member that hears again for 20 s is taken back at once. By Go's rules it stays failed until it happens to hear of that itself. With neither does a healthy member give up a healthy one.",
        "What they send is lost: by Go's rules a suspicion of one of the ten is gossiped sixteen times and lost altogether in one case of 36 (0.8 to the power 16). Then the suspect never hears of it and cannot refute it. The suspicion runs out although nobody shares it, and all others believe the failure that follows, until the member refutes it. In hearsay, a member that is the only accuser tells the suspect again at each probe (`accuseAgain`).",
      ],
    }
  },
}

const NODES = 1_000

function digits(value: number): string {
  return value.toLocaleString('en-US', { maximumFractionDigits: 1 })
}
