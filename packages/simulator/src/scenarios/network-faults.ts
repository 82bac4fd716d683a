import { namedScenario, shareOf } from './named-scenario.ts'

export const partition = namedScenario(
  'partition',
  'A third of the members are cut off for a minute: how soon do the member lists converge afterwards?',
  75_000,
  (_request, forMs) => ({
    steps: [
      {
        at: 5_000,
        do: 'partition',
        who: { share: 1 / 3 },
        kind: 'whole',
        forMs: Math.max(1_000, forMs - 15_000),
      },
    ],
  }),
)

export const flipFlop = namedScenario(
  'flip-flop',
  'One member in a hundred receives no packets for 20 s out of every 40 s: is any healthy member removed?',
  300_000,
  ({ nodes }) => ({
    steps: [
      {
        at: 1_000,
        do: 'lossy',
        who: { draw: shareOf(nodes, 0.01) },
        direction: 'in',
        loss: 1,
        onMs: 20_000,
        offMs: 20_000,
      },
    ],
  }),
)

export const oneWayLoss = namedScenario(
  'one-way-loss',
  'One member in a hundred loses 80 % of its outgoing packets: is it removed, does it flap, and is any healthy member removed?',
  300_000,
  ({ nodes }) => ({
    steps: [
      { at: 1_000, do: 'lossy', who: { draw: shareOf(nodes, 0.01) }, direction: 'out', loss: 0.8 },
    ],
  }),
)

export const topics = namedScenario(
  'topics',
  'Three members publish while one crashes, one pauses and some are cut off: do subscribers miss messages?',
  60_000,
  ({ nodes }, forMs) => ({
    steps: [
      { at: 0, do: 'publish', who: [0, 1, 2].slice(0, nodes), everyMs: 100 },
      { at: forMs * 0.1, do: 'crash', who: [0], downMs: forMs * 0.2 },
      { at: forMs * 0.4, do: 'pause', who: { draw: 1 }, forMs: 4_000 },
      { at: forMs * 0.5, do: 'partition', who: { share: 0.3 }, kind: 'whole', forMs: forMs * 0.3 },
    ],
  }),
)
