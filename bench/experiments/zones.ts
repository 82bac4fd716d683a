import type { Context, Experiment } from './experiment.ts'
import { percentileEstimate } from './statistics/estimate.ts'
import {
  NEWS_EVERY_MS,
  OUTAGE_MS,
  RECOVERY_MS,
  type ZonesOutcome,
  type ZonesTask,
} from './zones-measure.ts'

const NODES = 150
/** In a cluster of this size, a member also sends its change directly to all the others. */
const FEW_NODES = 60

/** A run with news has one change for each member at most. */
const sizesOf: Readonly<Record<Context['form'], { runs: number; newsForMs: number }>> = {
  short: { runs: 1, newsForMs: 240_000 },
  moderate: { runs: 5, newsForMs: 480_000 },
  full: { runs: 50, newsForMs: 480_000 },
}

export const zones: Experiment = {
  name: 'zones',
  title: 'Gossip between three zones',
  published:
    'No published figure. Our target: a fifth of the bytes of gossip and push/pull between zones, news at most 1.5 times later, and no split after a zone has failed.',
  assumptions: [
    `${NODES} members with LAN settings, without compression. Every ${NEWS_EVERY_MS / 1_000} s one of them changes its 64 bytes of metadata.`,
    'News that rides on pings and acks counts as gossip, although the policy does not choose their targets.',
    `A zone is cut off, or all of its members crash, for ${OUTAGE_MS / 1_000} s. It counts as split if the members do not agree ${RECOVERY_MS / 1_000} s later.`,
  ],
  run: async (context) => {
    const random = await figuresOf(context, false)
    const zoned = await figuresOf(context, true)
    type Name = keyof typeof random
    const ratio = (name: Name): number => zoned[name] / random[name]
    const row = (text: string, name: Name, digits: number, unit = ''): string[] => [
      text,
      ...[random, zoned].map((figures) => `${figures[name].toFixed(digits)}${unit}`),
      random[name] === 0 ? '' : ratio(name).toFixed(2),
    ]
    const claim = (text: string, holds: boolean) => ({ text, holds, isRequired: true })
    const { runs, newsForMs } = sizesOf[context.form]
    return {
      headings: ['what', 'random partners', '`preferOwnZone`', 'ratio'],
      rows: [
        row('between zones: gossip and push/pull', 'total', 2, ' KB/s'),
        row('of that, gossip packets', 'gossip', 2, ' KB/s'),
        row('of that, news on probes', 'onProbes', 2, ' KB/s'),
        row('of that, push/pull', 'pushPull', 2, ' KB/s'),
        row(`the same sum with ${FEW_NODES} members`, 'totalOfFew', 2, ' KB/s'),
        row('between zones: probes themselves', 'probes', 2, ' KB/s'),
        row('news reaches all, median', 'median', 2, ' s'),
        row('news reaches all, p99', 'p99', 2, ' s'),
        row('all agree after a zone was cut off, median', 'partition', 1, ' s'),
        row('all agree after a zone has restarted, median', 'crash', 1, ' s'),
        row('all agree after either, slowest run', 'slowest', 1, ' s'),
        row('false failures in the other zones', 'falseFailures', 0),
      ],
      charts: [],
      claims: [
        claim('at most a fifth of the bytes between zones', ratio('total') <= 0.2),
        claim('news at most 1.5 times later', Math.max(ratio('median'), ratio('p99')) <= 1.5),
        claim('no split after a zone has failed', Number.isFinite(zoned.slowest)),
      ],
      size: `${NODES} members; for each column, ${(runs * newsForMs) / NEWS_EVERY_MS} changes and ${runs} runs of each fault`,
      remarks: [],
    }
  },
}

async function figuresOf(context: Context, hasPolicy: boolean) {
  const { runs, newsForMs } = sizesOf[context.form]
  const measure = (load: ZonesTask['load'], nodes = NODES): Promise<ZonesOutcome[]> =>
    context.measure(
      Array.from({ length: runs }, (_, index) => ({
        kind: 'zones',
        nodes,
        seed: index + 1,
        hasPolicy,
        load,
      })),
    )
  const news = await measure(newsForMs)
  const partitions = await measure('partition')
  const crashes = await measure('crash')
  const fewForMs = FEW_NODES * NEWS_EVERY_MS
  const newsOfFew = await measure(fewForMs, FEW_NODES)
  const rate = (kind: keyof ZonesOutcome['bytes'], outcomes = news, forMs = newsForMs): number =>
    outcomes.reduce((sum, { bytes }) => sum + bytes[kind], 0) / (runs * (forMs + NEWS_EVERY_MS))
  const total = (outcomes: ZonesOutcome[], forMs: number): number =>
    (['gossip', 'onProbes', 'pushPull'] as const).reduce(
      (sum, kind) => sum + rate(kind, outcomes, forMs),
      0,
    )
  const seconds = news.flatMap(({ newsMs }) => newsMs.map((ms) => ms / 1_000))
  const healed = (outcomes: readonly ZonesOutcome[]): number[] =>
    outcomes.map(({ healedMs }) => (healedMs ?? Number.POSITIVE_INFINITY) / 1_000)
  return {
    total: total(news, newsForMs),
    totalOfFew: total(newsOfFew, fewForMs),
    gossip: rate('gossip'),
    onProbes: rate('onProbes'),
    pushPull: rate('pushPull'),
    probes: rate('probes'),
    median: percentileEstimate(seconds, 0.5).value,
    p99: percentileEstimate(seconds, 0.99).value,
    partition: percentileEstimate(healed(partitions), 0.5).value,
    crash: percentileEstimate(healed(crashes), 0.5).value,
    slowest: Math.max(...healed([...partitions, ...crashes])),
    falseFailures: [...partitions, ...crashes].reduce((sum, each) => sum + each.falseFailures, 0),
  }
}
