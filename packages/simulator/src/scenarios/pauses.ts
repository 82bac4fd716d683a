import { namedScenario, shareOf } from './named-scenario.ts'

export const lifeguardThreshold = namedScenario(
  'lifeguard-threshold',
  'One member in eight pauses once, for up to 32 s: which pauses count as failures, and are other members affected?',
  120_000,
  ({ nodes }) => ({
    steps: [
      { at: 15_000, do: 'pause', who: { draw: shareOf(nodes, 0.125) }, forMs: [128, 32_768] },
    ],
  }),
)

export const lifeguardInterval = namedScenario(
  'lifeguard-interval',
  'One member in eight is starved of CPU, and runs for only 64 ms every 8 s: which members are wrongly declared failed?',
  120_000,
  ({ nodes }, forMs) => ({
    steps: [
      {
        at: 15_000,
        do: 'stutter',
        who: { draw: shareOf(nodes, 0.125) },
        pauseMs: 8_192,
        runMs: 64,
        forMs: Math.max(1_000, forMs - 15_000),
      },
    ],
  }),
)

export const pauseGc = namedScenario(
  'pause-gc',
  'Every member pauses for 50 ms to 3 s now and then (garbage collection, a long JSON.parse): is any member declared failed?',
  120_000,
  (_request, forMs) => ({
    steps: [
      {
        at: 1_000,
        do: 'stutter',
        who: 'all',
        pauseMs: [50, 3_000],
        runMs: [5_000, 25_000],
        forMs: Math.max(1_000, forMs - 1_000),
      },
    ],
  }),
)
