import { describe, expect, it } from 'vitest'
import { Channel } from '../../src/adapters/channel/channel.ts'
import { throttlingOf } from '../../src/adapters/nestjs/throttling.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { BYTES, decodeOne } from '../../src/codec/values.ts'
import { errorCodes } from '../../src/common/errors.ts'
import { Inspector } from '../../src/diagnostics/inspector.ts'
import { anHour, deploy, untilAborted } from '../leases/support.ts'

/**
 * The internal handlers that take no input. A new handler that accepts `anything` must be added
 * here.
 */
const WITHOUT_INPUT = /:(stats|sees|topic-rates|settled|object-leaving|map-stays|map-catch-up)$/
const WRONG_FOR_ALL = [null, 7, true, {}, [null], [7, 7], [[]], { key: {} }]
const WRONG_FOR_SOME = [null, -1, 'x', {}, []]

/** Uses every feature, so that all handlers are registered and most requests are sent. */
async function exercise({ cluster, node, name }) {
  const rooms = cluster.objects('room', { open: () => ({ move: (move) => move }) })
  const streams = cluster.streams('answers')
  const presence = cluster.presence('page', { onDemand: true })
  const limiter = cluster.limiter('login', { limit: 5, windowMs: 60_000 })
  const inspector = node.use(Inspector)
  const throttling = throttlingOf(internalsOf(cluster))
  cluster.singleton('outbox', untilAborted)
  presence.track(name, {})
  await presence.ready()
  presence.track(`${name} again`, {})
  await streams.start(name, () => ['chunk'])
  for (const { name: key } of cluster.members) {
    for await (const _ of (await streams.read(key)) ?? []);
    await streams.cancel(key)
    await rooms.get(key).move('e4')
    await limiter.take(key)
    await limiter.reset(key)
    await throttling.hit({ key, ttlMs: 60_000, limit: 5, blockMs: 0, reserve: 0 }, true)
  }
  await cluster.claim(name, anHour)
  await cluster.lock('invoice', () => undefined)
  await cluster.map('prices').set(name, 1)
  await cluster.overview()
  await inspector.limits.ask({ limiter: 'login', key: name, reset: false }, 1_000)
  await inspector.maps.ask({ action: 'list', map: 'prices', key: '', limit: 5 }, 1_000)
}

/**
 * Starts two processes, uses every feature, and records the last request that each handler
 * received.
 */
async function setUp(store) {
  const { world } = await deploy(0)
  const options = store === 'the default store' ? {} : { coordinator: world.coordinator() }
  const all = [await world.join(options), await world.join(options)]
  const samples = all.map(({ node: { requests } }) => {
    const byHandler = new Map()
    const receive = requests.receive.bind(requests)
    requests.receive = (request) => {
      const isBytes = request.form === BYTES
      byHandler.set(request.handler, isBytes ? Buffer.from(request.data) : decodeOne(request))
      receive(request)
    }
    return byHandler
  })
  for (const each of [...all, ...all]) await world.during(exercise(each))
  /** Sends a request, and resolves with the handler's error, if any. */
  const send = (to, handler, value) => {
    const from = all.find((each) => each !== to)
    const asking = from.node.requests.request(to.name, handler, value)
    return world.during(asking.then(() => undefined).catch((error) => error.cause))
  }
  return { world, all, samples, send }
}

/** Yields copies of the value in which one part, at any depth, is replaced or truncated. */
function* damaged(value) {
  if (value instanceof Uint8Array) {
    for (let length = 0; length < Math.min(value.length, 40); length++) yield value.slice(0, length)
  } else if (typeof value === 'object' && value !== null) {
    for (const [key, part] of Object.entries(value)) {
      for (const other of [...WRONG_FOR_SOME, ...damaged(part)]) {
        yield Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: other })
      }
    }
  }
}

describe.each(['the default store', 'a coordinator'])('when leases are granted by %s,', (store) => {
  it('every internal handler counts and refuses a request of the wrong type', {
    tags: 'slow',
  }, async () => {
    const { world, all, send } = await setUp(store)
    const accepted = []
    for (const to of all) {
      const handlers = [...to.node.requests.handlers.keys()]
      expect(handlers.length).toBeGreaterThan(30)
      for (const handler of handlers.filter((name) => !WITHOUT_INPUT.test(name))) {
        for (const value of WRONG_FOR_ALL) {
          const before = to.node.malformed
          const thrown = await send(to, handler, value)
          const isRefused = thrown?.code === 'ERR_DATA' && to.node.malformed === before + 1
          if (!isRefused) accepted.push(`${handler} ${JSON.stringify(value)}`)
        }
      }
    }
    expect(accepted).toEqual([])
    await world.during(exercise(all[0]))
    expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
  })

  it('no internal handler crashes when one field of a real request is corrupted', {
    tags: 'slow',
  }, async () => {
    const { all, samples, send } = await setUp(store)
    const failures = []
    expect(samples[0].size).toBeGreaterThan(12)
    for (const [handler, sample] of new Map([...samples[1], ...samples[0]])) {
      for (const value of damaged(sample)) {
        const thrown = await send(all[samples[0].has(handler) ? 0 : 1], handler, value)
        if (thrown === undefined || errorCodes.includes(thrown.code)) continue
        failures.push(`${handler} ${JSON.stringify(value)}: ${thrown.message}`)
      }
    }
    expect(failures).toEqual([])
    expect(all.flatMap(({ warnings }) => warnings).filter((text) => /failed/.test(text))).toEqual(
      [],
    )
  })

  it('no member state watcher crashes on an invalid value', { tags: 'slow' }, async () => {
    const { world, all } = await setUp(store)
    const [from, to] = all
    for (const { member, id, value } of from.node.state.list('')) {
      if (member !== from.name) continue
      for (const wrong of [...WRONG_FOR_SOME, ...damaged(value), value]) {
        // Inject the change directly into the receiver, as if it came from a faulty peer.
        const entries = [{ id, value: wrong }]
        const { instanceId: life, version } = to.node.state.members.get(from.name)
        to.node.state.receive(from.name, { life, version: version + 1, entries })
        to.node.state.members.get(from.name).version = version
        await world.advance(10)
      }
    }
    expect(to.node.malformed).toBeGreaterThan(20)
    expect(to.warnings.filter((text) => /failed/.test(text))).toEqual([])
    await world.during(exercise(to))
  })
})

it("an adapter's channel counts and drops malformed messages", async () => {
  const { world, all } = await deploy(2)
  const [from, to] = all.map(({ cluster }) => new Channel(cluster, 'cache'))
  const heard = []
  to.subscribe((message) => heard.push(message))
  await world.advance(1_000)
  for (const message of [null, 7, 'text', { key: 'a' }]) void from.send(message)
  await world.advance(1_000)
  expect([heard, all[1].node.malformed, all[1].warnings]).toEqual([[{ key: 'a' }], 3, []])
})
