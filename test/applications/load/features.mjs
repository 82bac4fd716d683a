// How each feature is used, for the load matrix. The same descriptions drive virtual and real processes.
//
//   covers    the methods of the cluster, or the package's entry points, that it stands for
//   serve     makes a process call `work` for each use of a name, and returns what ends that
//   use       uses a name once. It rejects if it was refused, and may resolve with a release function
//   runsAt    where `work` runs: at the `server`, or at the `caller`, who passes it to `use`
//   isAwaited false if hearsay does not wait for the promise of `work`
//   isBatched one call of `work` stands for many uses
//   isOrdered its uses are served in order, so a hot name delays a quiet one
//   isUnpooled each use is a statement of its own, so a database's connections would limit the rate
//   sizes     what users can make large: each gives the options of one use
//   timerMs   if its uses end although callbacks hang: how long a timer of a use may run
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

export const HOST_STATES = ['busy', 'joining', 'stopping']

export const excuse = (reason, ...stresses) =>
  Object.fromEntries(stresses.map((each) => [each, reason]))
/** A new string of its own, as one from a socket is. Joined or repeated strings share their memory. */
export const text = (length, seed) => Buffer.alloc(length, `${seed} `).toString('latin1')
export const unique = (prefix = '') => Buffer.from(prefix + randomUUID()).toString('latin1')
/** As long as the name of a topic, a claim or a key may be, with room for what is added to it. */
const longName = (index) => ({ key: text(180, index) })

/** Decoded, the second takes several times its size on the wire. */
export const payloads = {
  text: (index) => ({ data: text(20_000, index) }),
  objects: (index) => ({
    data: Array.from({ length: 200 }, (_, id) => ({ id, at: text(16, index) })),
  }),
}

export const ordered = { isOrdered: true, excused: { recovery: NO_DEADLINE } }

const topic = {
  ...ordered,
  sizes: payloads,
  runsAt: 'server',
  use: (cluster, name, { data }) => cluster.topic(name).publish(data),
  refusals: [],
}

export const limiter = {
  sizes: { name: longName },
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
    covers: ['topic'],
    serve(cluster, name, work) {
      const ended = new AbortController()
      cluster.topic(name).subscribe(work, { signal: ended.signal })
      cluster.topic(name).on('gap', nothing, { signal: ended.signal })
      return () => ended.abort()
    },
  },

  'topic loops': {
    ...topic,
    covers: [],
    serve(cluster, name, work) {
      const messages = cluster.topic(name)[Symbol.asyncIterator]()
      const read = async () => {
        for await (const _ of messages) await work()
      }
      void read()
      return () => void messages.return()
    },
    sizes: { ...payloads, readers: (index) => ({ ...payloads.text(index), readers: 200 }) },
    excused: { ...topic.excused, throwing: 'The loop is the application’s own code.' },
  },

  subscriptions: {
    covers: [],
    runsAt: 'caller',
    serve: () => nothing,
    use: async (cluster, name, { key = name }) => cluster.topic(unique(key)).subscribe(nothing),
    sizes: { name: longName },
    refusals: ['ERR_OVERLOAD'],
    excused: {
      ...excuse('See topics.', 'burst', 'hot', 'overload', 'throwing', 'hanging'),
      ...excuse('See topics.', ...HOST_STATES),
    },
  },

  requests: {
    covers: ['handle', 'ask'],
    runsAt: 'server',
    serve: (cluster, name, work) => cluster.handle(name, work),
    use: (cluster, name, { data, timeoutMs }) =>
      cluster.ask({ any: true }, name, data, { timeoutMs }),
    refusals: ['ERR_OVERLOAD', 'ERR_TIMEOUT'],
    sizes: payloads,
    hang: /did not answer in time/,
  },

  claims: {
    covers: ['claim'],
    runsAt: 'caller',
    serve: () => nothing,
    async use(cluster, name, { work, timeoutMs, isHot, key = name }) {
      const isWon = await cluster.claim(isHot ? name : unique(key), { ttlMs: 10_000, timeoutMs })
      return isWon ? void work() : fail('false')
    },
    isUnpooled: true,
    // A process decides 256 at a time, so the round trip sets the capacity.
    capacity: { latencyMs: 150, perSecond: 500, workMs: 0 },
    sizes: { name: longName },
    timerMs: 5_000,
    refusals: ['false'],
    excused: { burst: NO_CALLBACK, throwing: NO_CALLBACK, hanging: NO_CALLBACK },
  },

  singletons: {
    covers: ['singleton'],
    runsAt: 'caller',
    serve: () => nothing,
    use: (cluster, name, { work, key = name, onWait }) =>
      new Promise((resolve) => {
        const stop = cluster.singleton(unique(key), () => {
          resolve(stop)
          return work()
        })
        // A singleton waits for its lease without a deadline, so whoever ends a flood has to stop it.
        onWait?.(stop)
      }),
    refusals: ['ERR_OVERLOAD'],
    sizes: { name: longName },
    excused: {
      hot: 'A name has one run.',
      overload: 'A name has one run.',
      stopping: 'It is no call that could end: a process that stops gives its singletons up.',
    },
  },

  locks: {
    covers: ['lock'],
    runsAt: 'caller',
    serve: () => nothing,
    use: (cluster, name, { work, timeoutMs }) => cluster.lock(name, work, { timeoutMs }),
    refusals: ['ERR_OVERLOAD', 'ERR_TIMEOUT'],
    sizes: { waiters: () => ({}) },
    hang: /This process holds it/,
  },

  presence: {
    covers: ['presence'],
    runsAt: 'server',
    serve: (cluster, name, work) => cluster.presence(name).on('change', work),
    use: async (cluster, name, { data, key }) => cluster.presence(name).track(unique(key), data),
    sizes: { objects: payloads.objects, name: longName },
    isAwaited: false,
    isBatched: true,
    refusals: ['ERR_OVERLOAD'],
    excused: { overload: 'A listener gets all changes of a turn in one call.' },
  },

  maps: {
    covers: ['map'],
    isAwaited: false,
    runsAt: 'server',
    serve: (cluster, name, work) =>
      cluster.map(name).on('change', ({ value }) => (value === undefined ? undefined : work())),
    use: (cluster, name, { data, key, ttlMs = 60_000 }) =>
      cluster.map(name).set(unique(key), data, { ttlMs }),
    sizes: { ...payloads, name: longName },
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
    covers: ['limiter'],
    async use(cluster, name, { work, key, ttlMs = 60_000 }) {
      await cluster.limiter(name, { limit: 5, windowMs: ttlMs }).take(unique(key))
      void work()
    },
  },

  'limiters with reserves': {
    ...limiter,
    covers: [],
    async use(cluster, name, { work, key: prefix, ttlMs = 60_000 }) {
      const api = cluster.limiter(name, { limit: 1_000, windowMs: ttlMs, exact: false })
      const key = unique(prefix)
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
    sizes: payloads,
    hang: /object-stuck/,
  },

  streams: {
    covers: ['streams'],
    runsAt: 'caller',
    serve: () => nothing,
    use(cluster, name, { data, work, ttlMs = 60_000 }) {
      const streams = cluster.streams('load', { keepMs: ttlMs })
      return produceAndRead(streams, `${name} ${randomUUID()}`, [data], work)
    },
    sizes: { text: payloads.text },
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
  ...['owner', 'owners', 'owns', 'overview', 'shutDownOnSignal', 'testing', 'conformance'],
  // Stores behind claims and locks.
  ...['kubernetes', 'postgres', 'mysql', 'mongodb'],
]

/** It lets go of each chunk, so that only what hearsay keeps of it stays in memory. */
async function* produce(chunks, work) {
  yield chunks.pop()
  await work()
}

async function produceAndRead(streams, id, chunks, work) {
  // A closure would keep the reader and its error for as long as the producer runs.
  await streams.start(id, produce.bind(undefined, chunks, work))
  const reader = (await streams.read(id))?.[Symbol.asyncIterator]()
  const isOver = () => reader?.next().then(({ done }) => done) ?? true
  while (!(await isOver()));
}

const worksByCluster = new WeakMap()

function worksOf(cluster) {
  if (!worksByCluster.has(cluster)) worksByCluster.set(cluster, new Map())
  return worksByCluster.get(cluster)
}
