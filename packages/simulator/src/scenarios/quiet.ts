import { namedScenario } from './named-scenario.ts'

export const bootstrap = namedScenario(
  'bootstrap',
  'All members start at once and join the first one: how soon is every member list complete?',
  60_000,
  () => ({ start: 'bootstrap', steps: [] }),
)

export const spread = namedScenario(
  'spread',
  'Ten members each broadcast a message, and all relay it, which list.broadcast alone does not do: how soon has it reached 50 %, 99 % and 100 % of the members?',
  30_000,
  () => ({
    steps: Array.from({ length: 10 }, (_, index) => {
      const from = 1_000 + index * 2_000
      return { at: [from, from + 1_000], do: 'broadcast', who: { draw: 1 }, bytes: 100 } as const
    }),
  }),
)

export const steady = namedScenario(
  'steady',
  'The cluster is idle: how much traffic does it cause, and is any member wrongly declared failed?',
  120_000,
  () => ({ steps: [] }),
)

export const rollingUpgrade = namedScenario(
  'rolling-upgrade',
  'Each member in turn leaves, is upgraded and rejoins: do the member lists converge?',
  120_000,
  ({ nodes }, forMs) => ({
    steps: [
      {
        at: 1_000,
        do: 'rolling-upgrade',
        everyMs: Math.max(50, Math.floor((forMs - 10_000) / nodes)),
        downMs: 3_000,
      },
    ],
  }),
)
