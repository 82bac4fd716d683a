// How each feature is used, for the load matrix. The same descriptions drive virtual and real processes.
//
//   covers    the methods of the cluster, and the package's entry points, that it stands for
//   serve     makes a process call `work` for each use of a name, and returns what ends that
//   use       uses a name once. It rejects if it was refused, and may resolve with a release function
//   runsAt    where `work` runs: at the `server`, or at the `caller`, who passes it to `use`
//   isAwaited false if hearsay does not wait for the promise of `work`
//   isBatched one call of `work` stands for many uses
//   capacity  for the overload, where 10 ms of `work` do not set it
//   refusals  the codes with which the manual lets it refuse
//   keeps     for what lasts until its time is over: how a flood is kept, and then cleared
//   hang      what tells that a callback never returns, if anybody waits for it
//   excused   for each stress that does not apply, why
import { randomUUID } from 'node:crypto'

const nothing = () => undefined
const fail = (code) => Promise.reject(Object.assign(new Error(code), { code }))
const NO_CALLBACK = 'It calls nothing of the application.'
const NO_DEADLINE = 'Its backlog has no deadline: the listeners get all of it, however late.'

const topic = {
  runsAt: 'server',
  use: (cluster, name, { data }) => cluster.topic(name).publish(data),
  refusals: [],
  excused: { recovery: NO_DEADLINE },
}

const limiter = {
  runsAt: 'caller',
  serve: () => nothing,
  keeps: { ttlMs: 600_000, clear: nothing },
  refusals: [],
  excused: {
    burst: NO_CALLBACK,
    throwing: NO_CALLBACK,
    hanging: NO_CALLBACK,
    overload: 'A take that its owner does not answer in 50 ms is counted by its caller.',
  },
}

export const features = {
  topics: {
    ...topic,
    isAwaited: false,
    covers: ['topic', 'bentocache', 'cacheable', 'crossws', 'mqemitter', 'socket.io'],
    serve(cluster, name, work) {
      const ended = new AbortController()
      cluster.topic(name).subscribe(work, { signal: ended.signal })
      cluster.topic(name).on('gap', nothing, { signal: ended.signal })
      return () => ended.abort()
    },
  },

  'topic loops': {
    ...topic,
    covers: ['graphql-subscriptions', 'graphql-yoga'],
    serve(cluster, name, work) {
      const messages = cluster.topic(name)[Symbol.asyncIterator]()
      const read = async () => {
        for await (const _ of messages) await work()
      }
      void read()
      return () => void messages.return()
    },
    excused: { ...topic.excused, throwing: 'The loop is the application’s own code.' },
  },

  subscriptions: {
    covers: [],
    runsAt: 'caller',
    serve: () => nothing,
    use: async (cluster, name) => cluster.topic(`${name} ${randomUUID()}`).subscribe(nothing),
    refusals: ['ERR_OVERLOAD'],
    excused: Object.fromEntries(
      ['burst', 'hot', 'overload', 'throwing', 'hanging'].map((each) => [each, 'See topics.']),
    ),
  },

  requests: {
    covers: ['handle', 'ask'],
    runsAt: 'server',
    serve: (cluster, name, work) => cluster.handle(name, work),
    use: (cluster, name, { data, timeoutMs }) =>
      cluster.ask({ any: true }, name, data, { timeoutMs }),
    refusals: ['ERR_OVERLOAD', 'ERR_TIMEOUT'],
    hang: /did not answer in time/,
  },

  claims: {
    covers: ['claim', 'node-cron'],
    runsAt: 'caller',
    serve: () => nothing,
    async use(cluster, name, { work, timeoutMs, isHot }) {
      const key = isHot ? name : `${name} ${randomUUID()}`
      const isWon = await cluster.claim(key, { ttlMs: 10_000, timeoutMs })
      return isWon ? void work() : fail('false')
    },
    // A process decides 256 at a time, so the round trip sets the capacity.
    capacity: { latencyMs: 150, perSecond: 500, workMs: 0 },
    refusals: ['false'],
    excused: { burst: NO_CALLBACK, throwing: NO_CALLBACK, hanging: NO_CALLBACK },
  },

  singletons: {
    covers: ['singleton'],
    runsAt: 'caller',
    serve: () => nothing,
    use: (cluster, name, { work }) =>
      new Promise((resolve) => {
        const stop = cluster.singleton(`${name} ${randomUUID()}`, () => {
          resolve(stop)
          return work()
        })
      }),
    refusals: ['ERR_OVERLOAD'],
    excused: { hot: 'A name has one run.', overload: 'A name has one run.' },
  },

  locks: {
    covers: ['lock'],
    runsAt: 'caller',
    serve: () => nothing,
    use: (cluster, name, { work, timeoutMs }) => cluster.lock(name, work, { timeoutMs }),
    refusals: ['ERR_OVERLOAD', 'ERR_TIMEOUT'],
    hang: /Another call holds it/,
  },

  presence: {
    covers: ['presence'],
    runsAt: 'server',
    serve: (cluster, name, work) => cluster.presence(name).on('change', work),
    use: async (cluster, name, { data }) => cluster.presence(name).track(randomUUID(), data),
    isAwaited: false,
    isBatched: true,
    refusals: ['ERR_OVERLOAD'],
    excused: { overload: 'A listener gets all changes of a turn in one call.' },
  },

  maps: {
    covers: ['map', 'next'],
    isAwaited: false,
    runsAt: 'server',
    serve: (cluster, name, work) =>
      cluster.map(name).on('change', ({ value }) => (value === undefined ? undefined : work())),
    use: (cluster, name, { data, ttlMs = 60_000 }) =>
      cluster.map(name).set(randomUUID(), data, { ttlMs }),
    keeps: {
      ttlMs: 600_000,
      clear: (cluster, name) =>
        Promise.all([...cluster.map(name)].map(([key]) => cluster.map(name).delete(key))),
    },
    refusals: ['ERR_TOO_LARGE', 'ERR_OVERLOAD'],
    excused: { recovery: NO_DEADLINE },
  },

  limiters: {
    ...limiter,
    covers: ['limiter', 'rate-limit', 'rate-limiter-flexible', 'nestjs'],
    async use(cluster, name, { work, ttlMs = 60_000 }) {
      await cluster.limiter(name, { limit: 5, windowMs: ttlMs }).take(randomUUID())
      void work()
    },
  },

  'limiters with reserves': {
    ...limiter,
    covers: [],
    async use(cluster, name, { work, ttlMs = 60_000 }) {
      const api = cluster.limiter(name, { limit: 1_000, windowMs: ttlMs, exact: false })
      const key = randomUUID()
      await api.take(key)
      await api.take(key)
      void work()
    },
  },

  objects: {
    covers: ['objects'],
    runsAt: 'server',
    serve(cluster, name, work) {
      const works = worksOf(cluster)
      works.set(name, work)
      cluster.objects('load', { open: (id) => ({ work: () => works.get(id)?.() }) })
      return () => works.delete(name)
    },
    use(cluster, name, { data, timeoutMs }) {
      return cluster.objects('load', { timeoutMs }).get(name).work(data)
    },
    refusals: ['ERR_OVERLOAD', 'ERR_TIMEOUT'],
    hang: /object-stuck/,
  },

  streams: {
    covers: ['streams'],
    runsAt: 'caller',
    serve: () => nothing,
    async use(cluster, name, { data, work, ttlMs = 60_000 }) {
      const streams = cluster.streams('load', { keepMs: ttlMs })
      const id = `${name} ${randomUUID()}`
      await streams.start(id, async function* () {
        yield data
        await work()
      })
      for await (const _ of (await streams.read(id)) ?? []);
    },
    refusals: ['ERR_OVERLOAD', 'ERR_TOO_LARGE'],
    excused: {
      hot: 'A stream has one producer, and a size limit of its own.',
      overload: 'A stream has one producer, which no caller waits for.',
    },
  },
}

/** What keeps nothing for a name, and runs no callback at a rate that callers or peers choose. */
export const withoutLoad = [
  ...['constructor', 'self', 'members', 'lagMs', 'stats', 'health', 'on', 'ready', 'leave'],
  ...['owner', 'owners', 'owns', 'overview', 'opentelemetry', 'testing', 'conformance'],
  // Stores behind claims and locks.
  ...['kubernetes', 'postgres', 'mysql', 'mongodb'],
]

const worksByCluster = new WeakMap()

function worksOf(cluster) {
  if (!worksByCluster.has(cluster)) worksByCluster.set(cluster, new Map())
  return worksByCluster.get(cluster)
}
