import type { Attributes, BatchObservableResult, Meter } from '@opentelemetry/api'
import type { Cluster } from '../../cluster.ts'
import type { ClusterStats } from '../../diagnostics/statistics.ts'

type Reading = number | readonly (readonly [value: number, attributes: Attributes])[]
type Metric = readonly [
  name: string,
  unit: string,
  description: string,
  read: (stats: ClusterStats) => Reading,
]

const byResult = (counts: Record<string, number>): Reading =>
  Object.entries(counts).map(([result, count]) => [count, { 'hearsay.result': result }])

const byShare =
  (field: 'bytes' | 'refused') =>
  ({ memory }: ClusterStats): Reading =>
    Object.entries(memory.shares).map(([name, share]) => [share[field], { 'hearsay.share': name }])

/** A process may have a topic for each of its users, so no metric has the topic as an attribute. */
const counters: readonly Metric[] = [
  ['messages.published', '{message}', 'Messages published', ({ messages }) => messages.published],
  ['messages.received', '{message}', 'Messages received', ({ messages }) => messages.received],
  [
    'messages.gaps',
    '{gap}',
    'Times that messages may have been missed',
    ({ messages }) => messages.gaps,
  ],
  ['messages.malformed', '{message}', 'Messages dropped as malformed', (stats) => stats.malformed],
  ['requests.asked', '{request}', 'Requests sent', (stats) => stats.asked],
  ['requests.handled', '{request}', 'Requests received by handlers', (stats) => stats.handled],
  [
    'claims',
    '{claim}',
    'Claims, by result',
    ({ claims: { won, lost, undecided } }) => byResult({ won, lost, undecided }),
  ],
  ['locks.acquired', '{lock}', 'Locks acquired', ({ locks }) => locks.acquired],
  ['locks.lost', '{lock}', 'Locks lost before their work ended', ({ locks }) => locks.lost],
  [
    'singleton.starts',
    '{start}',
    'Starts of a singleton here',
    ({ singletons }) =>
      singletons.map(({ name, starts }) => [starts, { 'hearsay.singleton': name }]),
  ],
  [
    'limiter.takes',
    '{take}',
    'Takes, by result',
    ({ limiters: { allowed, refused } }) => byResult({ allowed, refused }),
  ],
  [
    'limiter.fallbacks',
    '{take}',
    'Takes counted without their owner',
    ({ limiters }) => limiters.fallbacks,
  ],
  [
    'limiter.handed_over',
    '{key}',
    'Counts moved to new owners',
    ({ limiters }) => limiters.handedOver,
  ],
  ['limiter.evicted', '{key}', 'Counts dropped early', ({ limiters }) => limiters.evicted],
  ['objects.opened', '{object}', 'Objects opened here', ({ objects }) => objects.opened],
  ['objects.lost', '{object}', 'Objects that ended without close', ({ objects }) => objects.lost],
  ['objects.calls', '{call}', 'Calls made to objects', ({ objects }) => objects.calls],
  ['objects.handled', '{call}', 'Calls that objects here ran', ({ objects }) => objects.handled],
  ['streams.started', '{stream}', 'Streams started here', ({ streams }) => streams.started],
  ['streams.failed', '{stream}', 'Producers that failed', ({ streams }) => streams.failed],
  ['map.writes', '{write}', 'Sets and deletes', ({ maps }) => maps.writes],
  ['map.unconfirmed', '{write}', 'Writes that too few confirmed', ({ maps }) => maps.unconfirmed],
  ['map.expired', '{key}', 'Keys that expired', ({ maps }) => maps.expired],
  ['memory.refused', '{refusal}', 'Work refused for lack of memory', byShare('refused')],
]

const gauges: readonly Metric[] = [
  ['members', '{member}', 'Present members, this one included', (stats) => stats.members],
  ['lag', 's', 'How long the main thread is or was blocked', (stats) => stats.lagMs / 1_000],
  ['links', '{link}', 'Open links to other processes', ({ links }) => links.length],
  [
    'links.waiting',
    'By',
    'Written, and not yet taken by the network',
    ({ links }) => links.reduce((sum, link) => sum + link.waitingBytes, 0),
  ],
  [
    'listeners',
    '{listener}',
    'Listeners of topics',
    ({ topics }) => topics.reduce((sum, topic) => sum + topic.listeners, 0),
  ],
  ['claims.waiting', '{claim}', 'Claims that wait for a decision', ({ claims }) => claims.waiting],
  ['locks.held', '{lock}', 'Locks held', ({ locks }) => locks.held],
  ['locks.waiting', '{lock}', 'Calls that wait for a lock', ({ locks }) => locks.waiting],
  [
    'singleton.running',
    '{singleton}',
    '1 if the singleton runs here',
    ({ singletons }) =>
      singletons.map(({ name, running }) => [Number(running), { 'hearsay.singleton': name }]),
  ],
  ['limiter.keys', '{key}', 'Keys counted here', ({ limiters }) => limiters.keys],
  ['objects.open', '{object}', 'Objects that live here', ({ objects }) => objects.open],
  ['objects.waiting', '{call}', 'Calls without an answer yet', ({ objects }) => objects.waiting],
  ['streams.held', '{stream}', 'Streams held here', ({ streams }) => streams.count],
  ['streams.producing', '{stream}', 'Running producers', ({ streams }) => streams.producing],
  ['streams.usage', 'By', 'Size of all streams', ({ streams }) => streams.bytes],
  ['map.keys', '{key}', 'Keys in all maps', ({ maps }) => maps.keys],
  ['map.tombstones', '{key}', 'Deleted keys that are remembered', ({ maps }) => maps.tombstones],
  ['map.usage', 'By', 'Size of all maps', ({ maps }) => maps.bytes],
  ['map.limit', 'By', 'Largest size of all maps', ({ maps }) => maps.maxBytes],
  ['memory.usage', 'By', 'Memory in use, by share of the budget', byShare('bytes')],
  ['memory.limit', 'By', 'The memory budget', ({ memory }) => memory.maxBytes],
]

/**
 * Reports `stats()` as metrics, reading it once per collection. Returns a function that stops
 * reporting.
 */
export function observeStats(meter: Meter, cluster: Cluster): () => void {
  const create = (
    metrics: readonly Metric[],
    kind: 'createObservableCounter' | 'createObservableGauge',
  ) =>
    metrics.map(([name, unit, description, read]) => ({
      instrument: meter[kind](`hearsay.${name}`, { unit, description }),
      read,
    }))
  const all = [
    ...create(counters, 'createObservableCounter'),
    ...create(gauges, 'createObservableGauge'),
  ]
  const observe = (result: BatchObservableResult): void => {
    const stats = cluster.stats()
    for (const { instrument, read } of all) {
      const reading = read(stats)
      if (typeof reading === 'number') result.observe(instrument, reading)
      else for (const [value, attributes] of reading) result.observe(instrument, value, attributes)
    }
  }
  const instruments = all.map(({ instrument }) => instrument)
  meter.addBatchObservableCallback(observe, instruments)
  return () => meter.removeBatchObservableCallback(observe, instruments)
}
