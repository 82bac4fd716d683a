// The options and forms of use that allocate more than the plain calls of matrix.suite.ts.
import { it } from 'vitest'
import { features, text, unique } from './features.mjs'
import { size } from './stresses.ts'

const nothing = () => undefined
const never = () => new Promise(() => undefined)
const { signal } = new AbortController()
/** A short name that is cut out of a request's body, which the engine then keeps with it. */
const cutOut = () => (unique() + text(20_000, 0)).slice(0, 36)
const using = (use) => ({ ...features.subscriptions, use: async (cluster) => use(cluster) })
const hosting = (definition, method = 'touch') => ({
  ...features.objects,
  serve: (cluster) => cluster.objects('load', definition),
  use: (cluster) => cluster.objects('load').get(unique())[method](),
})
/** Listens to both signals, as an object with timers does. */
const open = (_id, lease, life) => {
  for (const each of [lease, life]) each.signal.addEventListener('abort', nothing)
  life.keepOpen()
  return { touch: nothing, hang: never }
}
const listening = ({ signal }) => never(signal.addEventListener('abort', nothing))

const uses = {
  'a subscription with a signal and a gap listener': using((cluster) => {
    const topic = cluster.topic(unique())
    topic.subscribe(nothing, { signal })
    topic.on('gap', nothing, { signal })
  }),
  'a loop over a quiet topic': using(
    (cluster) => void cluster.topic(unique())[Symbol.asyncIterator]().next(),
  ),
  'a request with a signal': {
    ...features.requests,
    serve: (cluster, name) => cluster.handle(name, (_, call) => listening(call)),
    use: (cluster, name) => cluster.ask({ any: true }, name, 1, { signal, timeoutMs: 60_000 }),
  },
  'a held lock with a signal': using((cluster) => cluster.lock(unique(), listening, { signal })),
  'a presence key with graceMs': using((cluster) =>
    cluster.presence('load', { graceMs: 60_000 }).track(unique()),
  ),
  'a presence for each key': using((cluster) => cluster.presence(unique()).track('key')),
  'a presence with onDemand': using((cluster) =>
    cluster.presence(unique(), { onDemand: true }).track('key'),
  ),
  'an object that is kept open': hosting({ open }),
  'a running call of a concurrent object with stuckMs': hosting(
    { open, concurrent: true, stuckMs: 60_000 },
    'hang',
  ),
  'a stream whose producer and reader have signals': {
    ...using(async (cluster) => {
      const [streams, id] = [cluster.streams('load'), unique()]
      await streams.start(id, async function* (producing) {
        yield await listening(producing)
      })
      for await (const _ of await streams.read(id, { signal }));
    }),
    // A waiting reader sets memory aside for the page that it has asked for.
    isReserving: true,
  },
  'a topic whose name is cut out of a long text': using((cluster) =>
    cluster.topic(cutOut()).subscribe(nothing),
  ),
  'a limiter key that is cut out of a long text': using((cluster) =>
    cluster.limiter('load', { limit: 5, windowMs: 600_000 }).take(cutOut()),
  ),
  'a map key that is cut out of a long text': using((cluster) =>
    cluster.map('load').set(cutOut(), 1),
  ),
  'a presence key that is cut out of a long text': using((cluster) =>
    cluster.presence('load').track(cutOut()),
  ),
  'a claim whose name is cut out of a long text': {
    ...using((cluster) => cluster.claim(cutOut(), { ttlMs: 600_000 })),
    // The simulated pool's timers would keep every call in the test's heap for 10 s.
    isUnpooled: true,
  },
  'a lock whose name is cut out of a long text': using((cluster) => cluster.lock(cutOut(), never)),
  'a singleton whose name is cut out of a long text': using((cluster) =>
    cluster.singleton(cutOut(), never),
  ),
  'a presence whose name is cut out of a long text': using((cluster) =>
    cluster.presence(cutOut()).track('key'),
  ),
  'a stream whose id is cut out of a long text': using((cluster) =>
    cluster.streams('load').start(cutOut(), () => [1]),
  ),
  'an object whose id is cut out of a long text': {
    ...hosting({ open }),
    use: (cluster) => cluster.objects('load').get(cutOut()).touch(),
  },
}

it.each(Object.keys(uses))('the memory budget counts the real heap use of %s', (name) =>
  size(uses[name], () => ({})),
)
