import { namedScenario, shareOf } from './named-scenario.ts'

export const crash = namedScenario(
  'crash',
  'A whole host dies (for a killed process, see `hearsay sim --scenario kill`): how soon is that detected?',
  60_000,
  () => ({ steps: [{ at: [1_000, 3_000], do: 'crash', who: { draw: 1 } }] }),
)

export const kill = namedScenario(
  'kill',
  'One process is killed, but its host keeps running: how soon does every member notice?',
  20_000,
  ({ nodes }) => {
    // To detect a killed process quickly, members keep idle connections to a few peers and wait for
    // them to close. Delay the kill until those connections are open. A member opens them after up
    // to one probe interval, plus a millisecond for each member.
    const from = 6_000 + nodes
    return { steps: [{ at: [from, from + 2_000], do: 'crash', who: { draw: 1 }, hostLives: true }] }
  },
)

export const crashMany = namedScenario(
  'crash-many',
  'A tenth of the members crash at once (a rack, a zone): how soon are all the crashes detected?',
  90_000,
  ({ nodes }) => ({
    steps: [{ at: [1_000, 3_000], do: 'crash', who: { draw: shareOf(nodes, 0.1) } }],
  }),
)

export const restartAll = namedScenario(
  'restart-all',
  'All members restart within two seconds, with empty member lists: how soon are the lists complete again?',
  60_000,
  () => ({ steps: [{ at: 2_000, do: 'restart-all', downMs: [500, 1_000], staggerMs: 2_000 }] }),
)

export const churn = namedScenario(
  'churn',
  'Members keep joining, leaving and crashing (autoscaling, spot instances): do the member lists keep up?',
  120_000,
  ({ nodes }, forMs) => {
    const count = shareOf(nodes, 0.02)
    const rounds = Array.from({ length: Math.floor(forMs / 10_000) }, (_, index) => index * 10_000)
    return {
      steps: rounds.flatMap((from) => [
        { at: [from, from + 3_000], do: 'join', count } as const,
        { at: [from + 3_000, from + 6_000], do: 'leave', who: { draw: count } } as const,
        {
          at: [from + 6_000, from + 9_000],
          do: 'crash',
          who: { draw: count },
          downMs: [2_000, 8_000],
        } as const,
      ]),
    }
  },
)
