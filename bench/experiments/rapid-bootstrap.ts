import { meanEstimate } from '../../packages/simulator/src/statistics/estimate.ts'
import { goSettings, type RuleSet, ruleSetNames, ruleSets } from './base.ts'
import type { ClusterOutcome } from './cluster-measure.ts'
import type { Experiment } from './experiment.ts'

const columns = ['go', 'ours'] as const satisfies readonly RuleSet[]
/** Members, and the published seconds. */
const publishedSizes = [
  [1_000, 46],
  [1_500, 69],
  [2_000, 97],
] as const
const sizesOf = {
  short: [[200, undefined]],
  moderate: publishedSizes,
  full: publishedSizes,
} as const
const runsOf = { short: 2, moderate: 1, full: 5 } as const
const TARGET_S = 30

export const rapidBootstrap: Experiment = {
  name: 'rapid-bootstrap',
  title: 'Rapid: bootstrap of a memberlist cluster',
  published:
    'Suresh et al.: Rapid (ATC 2018), evaluation: a memberlist cluster of 1,000, 1,500 and 2,000 processes needs 46, 69 and 97 s until all see all.',
  assumptions: [
    'LAN settings. All members start at once and join the first one. We measure from the start until every member sees all others.',
    "The paper ran up to 20 processes on each cloud machine. Here the network takes 0.25 to 0.75 ms and loses nothing, and processors take no time, so only the protocol's own time is left. The column with Go's rules shows how much of the difference is due to that.",
  ],
  run: async (context) => {
    const rows: string[][] = []
    let largest = { nodes: 0, seconds: Number.POSITIVE_INFINITY }
    const runs = runsOf[context.form]
    for (const [nodes, published] of sizesOf[context.form]) {
      const cells: string[] = []
      for (const rules of columns) {
        const tasks = Array.from({ length: runs }, (_, index) => ({
          ...{
            kind: 'cluster',
            nodes,
            seed: index + 1,
            rules: ruleSets[rules],
            start: 'bootstrap',
            onlyBootstrap: true,
          },
          ...{ settings: rules === 'go' ? goSettings : {}, safetyMs: SAFETY_MS },
        }))
        const outcomes = await context.measure<ClusterOutcome>(tasks)
        const values = outcomes.map(
          ({ bootstrapMs }) => (bootstrapMs ?? Number.POSITIVE_INFINITY) / 1_000,
        )
        const { value } = meanEstimate(values)
        cells.push(
          Number.isFinite(value) ? `${value.toFixed(1)} s` : `not within ${SAFETY_MS / 1_000} s`,
        )
        if (rules === 'ours') largest = { nodes, seconds: Math.max(...values) }
      }
      rows.push([
        nodes.toLocaleString('en-US'),
        published === undefined ? '' : `${published} s`,
        ...cells,
      ])
    }
    return {
      headings: ['members', 'published', ruleSetNames.go, ruleSetNames.ours],
      rows,
      charts: [],
      claims: [
        {
          text: `${largest.nodes.toLocaleString('en-US')} members in ${TARGET_S} s or less: ${largest.seconds.toFixed(1)} s`,
          holds: largest.seconds <= TARGET_S,
          isRequired: true,
        },
      ],
      size: `${runs} ${runs === 1 ? 'run' : 'runs'} each`,
      remarks: [],
    }
  },
}

const SAFETY_MS = 120_000
