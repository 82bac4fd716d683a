// What a program in plain JavaScript is told about its own errors, with no logger unless a test gives one.

import { on, once } from 'node:events'
import { openGoExampleStore, openNativeStore } from '@hearsay/kv'
import { MemberLinks, Memberlist, MemoryNetwork, wan } from '@hearsay/memberlist'
import { Serf, serfSettings } from '@hearsay/serf'
import { drawScenario, namedScenarios, scenarioFrom, sweepCandidates } from '@hearsay/simulator'
import { createTestNetwork } from 'hearsay/testing'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { clusterSettings } from '../../packages/toolkit/src/config/settings.ts'
import { targetOf } from '../../packages/toolkit/src/coordinators/mongodb/url.ts'
import { driverOptions as mysqlOptions } from '../../packages/toolkit/src/coordinators/mysql/url.ts'
import { driverOptions as pgOptions } from '../../packages/toolkit/src/coordinators/postgres/url.ts'
import { ignoreStalls } from '../support/stalls.ts'

ignoreStalls()

let printed: string[]
let network: MemoryNetwork
beforeEach(() => {
  printed = []
  network = new MemoryNetwork()
  const warn = vi.spyOn(console, 'warn').mockImplementation((text) => printed.push(text))
  return () => warn.mockRestore()
})

const bytes = Buffer.from('v')
const turn = () => new Promise(setImmediate)
const expectPrinted = (...patterns) =>
  expect(printed).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)))
const WITH_STACK = /a bug.*\n\s+at .*buggy/s
function buggy() {
  throw new Error('a bug')
}

let lastPort = 0
async function start(options = {}, kind = Memberlist) {
  const transport = await network.transport({ host: '127.0.0.1', port: ++lastPort })
  const member = await kind.create({ transport, ...options })
  onTestFinished(() => member.shutdown())
  return member
}

async function joinPeer(list, options) {
  const peer = await start(options)
  await list.join([`127.0.0.1:${peer.bound.port}`], { retry: false }).catch(() => undefined)
  await turn()
  return peer
}

describe('when a listener throws,', () => {
  /** Each returns an emitter, the name of an event, and a function that causes one. */
  const sources = Object.entries({
    memberlist: async () => {
      const list = await start()
      return [list, 'join', () => joinPeer(list)]
    },
    serf: async () => {
      const serf = await start({}, Serf)
      return [serf, 'user', () => serf.userEvent('a')]
    },
    kv: async () => {
      const store = await openNativeStore()
      onTestFinished(() => store[Symbol.asyncDispose]())
      return [store, 'change', () => store.put('a', bytes)]
    },
  })

  it.each(sources)(
    '%s prints the error once, and still calls the other listeners',
    async (_, open) => {
      const [source, event, cause] = await open()
      const other = vi.fn()
      source
        .on(event, buggy)
        .on(event, () => Promise.resolve().then(buggy))
        .on(event, other)
      await Promise.all([cause(), cause(), cause()]).then(turn)
      expect(other).toHaveBeenCalledTimes(3)
      expectPrinted(WITH_STACK)
    },
  )

  it.each(sources)(
    '%s does not print the error if there is a `warning` listener',
    async (_, open) => {
      const [source, event, cause] = await open()
      const codes = []
      source.on(event, buggy).on('warning', ({ code }) => codes.push(code))
      await Promise.resolve(cause()).then(turn)
      expect([codes, printed]).toEqual([['callback-failed'], []])
    },
  )

  it.each(sources)(
    '%s prints the error if it came from the `warning` listener itself',
    async (_, open) => {
      const [source, event, cause] = await open()
      source.on('warning', buggy).on(event, () => Promise.reject(new Error('another')))
      await Promise.resolve(cause()).then(turn)
      expectPrinted(WITH_STACK)
    },
  )

  it('the error goes to the logger', async () => {
    const logger = { warn: vi.fn() }
    await joinPeer((await start({ logger })).on('join', buggy))
    expect(logger.warn.mock.calls[0][0].err.stack).toMatch(WITH_STACK)
    expectPrinted()
  })

  it('the other toolkit listeners still get their messages, even if the logger fails too', async () => {
    await using test = createTestNetwork()
    const topic = (await test.join({ logger: { info() {}, warn: buggy } })).topic('a')
    const other = vi.fn()
    for (const listener of [buggy, other]) topic.subscribe(listener)
    await topic.publish(1)
    expect(other).toHaveBeenCalledOnce()
    expectPrinted(WITH_STACK)
  })
})

describe('user-supplied hooks:', () => {
  it.each(['localState', 'mergeRemoteState', 'merge', 'alive'])(
    'when the %s hook throws, its error is printed',
    async (hook) => {
      await joinPeer(await start({ delegate: { [hook]: buggy } }), {
        delegate: { localState: () => bytes },
      })
      expectPrinted(WITH_STACK)
    },
  )

  it.each([
    ['text', 'hi', [104, 105]],
    ['a list of entries', [['a', 1]], []],
    ['a list of bytes', [1, 2], []],
  ])(
    'when a hook returns %s, the result is sent either intact or not at all',
    async (_, result, sent) => {
      const list = await start({ delegate: { localState: () => result, ackPayload: () => result } })
      const state = []
      const peer = await joinPeer(list, {
        delegate: { mergeRemoteState: (got) => state.push(...got) },
      })
      expect([state, [...(await peer.ping(list.local)).payload]]).toEqual([sent, sent])
      expectPrinted(
        ...(sent.length > 0 ? [] : [/localState.*must be a string or a Uint8Array/, /ackPayload/]),
      )
    },
  )

  it.each([
    ['merge', () => undefined],
    ['merge', () => 1],
    ['alive', () => undefined],
    ['alive', () => Promise.resolve()],
    ['alive', () => 1],
  ])(
    'when the %s hook returns a non-boolean, one warning says that the peer is refused',
    async (hook, answer) => {
      const list = await start({ delegate: { [hook]: answer } })
      // A merge veto does not cover gossip, by which a refused peer would announce itself.
      const silent = { gossipIntervalMs: 0, probeIntervalMs: 0 }
      await Promise.all([joinPeer(list, silent), joinPeer(list, silent)])
      expect(list.members).toHaveLength(1)
      expectPrinted(`${hook} returned .* is refused`)
    },
  )

  it('MemberLinks sends nothing when a handler returns a promise or a request contains an object', async () => {
    const [one, two] = [await start(), await start()]
    await using asker = await MemberLinks.open(one, { port: 0 })
    await using answerer = await MemberLinks.open(two, { port: 0 })
    await one.join([`127.0.0.1:${two.bound.port}`])
    answerer.answer('late', (content) => Promise.resolve(content))
    expect(await asker.ask(two.local.name, 'late', { form: 1, data: bytes })).toBeUndefined()
    expectPrinted(/handler for "late" failed.*must not be a promise/)
    expect(() => asker.ask(two.local.name, 'late', { form: 1, data: {} })).toThrow('a Uint8Array')
  })
})

describe('a mistake in the arguments', () => {
  class GoDelegate {
    NotifyMsg() {}
  }
  const refusal = (code, pattern) => ({ code, message: expect.stringMatching(pattern) })

  describe.each([
    ['Memberlist', Memberlist],
    ['Serf', Serf],
  ])('makes %s.create reject,', (_, kind) => {
    it.each([
      [{ key: 'hunter2' }, /no option "key". Did you mean secretKey\?$/],
      [{ SecretKey: 'hunter2' }, /secretKey\?/],
      [{ bindAddr: '127.0.0.1' }, /bind: { host, port }\?/],
      [{ bind: { address: '127.0.0.1' } }, /bind.host\?/],
      [{ bind: '127.0.0.1:7946' }, /bind must be an object such as { host }, not a string/],
      [{ probeInterval: 5 }, /probeIntervalMs\?/],
      [{ lable: 'a' }, /label\?/],
      [{ delegate: new GoDelegate() }, /delegate.NotifyMsg/],
      [{ delegate: { Alive() {}, merge() {} } }, /delegate.alive\?/],
      [{ delegate: { aliv() {} } }, /delegate.alive\?/],
      [{ delegate: { alve() {}, merge() {} } }, /delegate.alive\?/],
      [{ delegate: { choosePartner() {}, merge() {} } }, /delegate.choosePartners\?/],
      [{ database: 'hunter2' }, /no option "database". The options are /],
    ])("without revealing the option's value: %j", async (options, pattern) => {
      const error = await start(options, kind).catch((failure) => failure)
      expect(error).toMatchObject(refusal('ERR_CONFIG', pattern))
      expect(error.message).not.toContain('hunter2')
    })

    it('and close the transport', async () => {
      await start({ lable: 'a' }, kind).catch(() => undefined)
      lastPort--
      await expect(start({}, kind)).resolves.toBeInstanceOf(kind)
    })

    it.each([
      ['encryptionKey', /secretKey\?/],
      ['lbael', /label\?/],
    ])('if a class instance has the property %s', async (name, pattern) => {
      class Options {
        bind = { host: '127.0.0.1', port: 0 };
        [name] = 'shop'
      }
      await expect(kind.create(new Options())).rejects.toMatchObject(refusal('ERR_CONFIG', pattern))
    })
  })

  describe.each(Object.entries({ openNativeStore, openGoExampleStore }))('of %s', (_, open) => {
    it('rejects the opening', async () => {
      await expect(open({ dir: 'data' })).rejects.toMatchObject(
        refusal('ERR_KV_OPTION', /Did you mean storage\?/),
      )
    })

    it.each([
      [50, /an object such as { ttlMs }, not a number/],
      [{ ttl: 50 }, /Did you mean ttlMs\?/],
      [{ ifAbsent: 'true' }, /ifAbsent must be a boolean, not a string/],
      [{ ttlMs: new Temporal.Duration() }, /ttlMs must be a number, not a Temporal.Duration/],
    ])('rejects a write with the options %j, and writes nothing', async (options, pattern) => {
      await using store = await open()
      await expect(store.put('a', bytes, options)).rejects.toMatchObject(
        refusal('ERR_KV_OPTION', pattern),
      )
      expect(store.get('a')).toBeUndefined()
    })

    it('makes a synchronous call throw, however often it is repeated', async () => {
      await using store = await open()
      for (let times = 0; times < 200; times++) {
        expect(() => store.list('tmp/')).toThrow('{ prefix }')
      }
    })

    it('makes `on` throw for an unknown event', async () => {
      await using store = await open()
      expect(() => store.on('changed', buggy)).toThrow('Did you mean "change"?')
    })
  })

  it('is an `expiresAt` in seconds, which would delete the key at once', async () => {
    await using store = await openNativeStore()
    await expect(store.put('b', bytes, { expiresAt: 1_900_000_000 })).rejects.toMatchObject(
      refusal('ERR_KV_OPTION', /not in seconds/),
    )
  })

  it.each([
    [50, /{ ttlMs }/],
    [{ ttl: 50 }, /Did you mean ttlMs\?/],
  ])('makes the toolkit reject the options %j', async (options, pattern) => {
    await using test = createTestNetwork()
    const map = (await test.join()).map('a')
    await expect(map.set('a', 1, options)).rejects.toMatchObject(refusal('ERR_CONFIG', pattern))
  })

  it('is an AbortSignal in place of the options', async () => {
    const list = await start()
    expect(() => list.events(new AbortController().signal)).toThrow('{ signal }')
  })

  it('is a promise in place of its result', async () => {
    const transport = network.transport({ host: '127.0.0.1', port: ++lastPort })
    await expect(Memberlist.create({ transport })).rejects.toThrow('Is `await` missing?')
  })
})

it('Serf.create warns when a settings profile would keep the member from joining Serf clusters', async () => {
  await start({ ...wan(), ...serfSettings }, Serf)
  expectPrinted()
  const steps = [
    {},
    { delegateProtocolMax: 5 },
    { ...serfSettings, delegateProtocolMin: 0 },
    serfSettings,
  ]
  // Members that are one step of the README apart can join each other.
  for (const index of [0, 1, 2]) {
    const [older, newer] = await Promise.all(
      steps.slice(index, index + 2).map((step) => start({ ...wan(), ...step }, Serf)),
    )
    expect((await newer.join([`127.0.0.1:${older.local.port}`])).joined).toBe(1)
  }
  expectPrinted(...Array(3).fill(/delegateProtocolVersion is 0.*serfSettings/))
})

describe('options given as getters and methods of a class take effect', () => {
  /** An instance that has the fields only as getters. */
  function instanceWith(fields) {
    class Options {}
    for (const [name, value] of Object.entries(fields)) {
      Object.defineProperty(Options.prototype, name, { get: () => value })
    }
    return new Options()
  }

  it('in Serf.create', async () => {
    class Gate {
      asked = []
      alive({ name }) {
        this.asked = [...this.asked, name]
        return name !== 'peer'
      }
    }
    const [secretKey, delegate] = [Buffer.alloc(16, 1), new Gate()]
    const transport = await network.transport({ host: '127.0.0.1', port: ++lastPort })
    const bind = { host: '127.0.0.1' }
    const options = Object.assign(instanceWith({ secretKey, delegate }), {
      transport,
      bind,
      state: 1,
    })
    const serf = await Serf.create(options)
    onTestFinished(() => serf.shutdown())
    await joinPeer(serf, { name: 'peer', secretKey, ...serfSettings })
    expect(delegate.asked).toContain('peer')
    expect(serf.members).toHaveLength(1)
    expectPrinted()
  })

  it.each(Object.entries({ openNativeStore, openGoExampleStore }))('in %s', async (_, open) => {
    await using store = await open(instanceWith({ maxBytes: 65_536 }))
    await expect(store.put('a', Buffer.alloc(70_000))).rejects.toMatchObject({
      code: 'ERR_KV_FULL',
    })
  })

  it('in the calls of the toolkit', async () => {
    class Rooms {
      greeting = 'hello'
      open(id) {
        return { greet: () => `${this.greeting} ${id}` }
      }
    }
    await using test = createTestNetwork()
    const logger = { info() {}, warn: console.warn }
    const cluster = await test.join(instanceWith({ meta: { zone: 'a' }, logger }))
    expect(cluster.members[0].meta).toEqual({ zone: 'a' })
    await cluster.ready(instanceWith({ members: 1 }))
    await cluster.map('a').set('a', 1, instanceWith({ ttlMs: 50 }))
    const results = Promise.all([
      cluster.claim('a', instanceWith({ ttlMs: 60_000 })),
      cluster.objects('rooms', new Rooms()).get('a').greet(),
    ])
    await test.advance(2_000)
    expect([...(await results), cluster.map('a').has('a')]).toEqual([true, 'hello a', false])
    expect(() => cluster.streams('a', instanceWith({ keepMs: 0 }))).toThrow('keepMs')
    expect(() => cluster.shutDownOnSignal([], instanceWith({ afterLeave: 1 }))).toThrow(
      'afterLeave',
    )
    expectPrinted()
  })

  it('in the settings that joinCluster sends to its thread', () => {
    const fields = { settings: { gossipNodes: 5 }, advertise: { port: 80 } }
    const given = {
      settings: instanceWith(fields.settings),
      advertise: instanceWith(fields.advertise),
    }
    const { settings, advertise } = clusterSettings({ app: 'a', join: [], ...given }, {})
    expect(structuredClone({ settings, advertise })).toEqual(fields)
  })

  it('when they are passed on to a database driver', () => {
    const fields = { host: 'db', database: 'shop', ssl: { ca: 'a' } }
    expect(pgOptions(instanceWith(fields))).toEqual(fields)
    expect(mysqlOptions(instanceWith(fields))()).toEqual(fields)
    expect(targetOf(instanceWith({ url: 'mongodb://db/shop', tls: true })).options.tls).toBe(true)
  })

  it('in the simulator', () => {
    const settings = instanceWith({ gossipNodes: 5 })
    const scenario = scenarioFrom({ scenario: 'steady' }, 'a', { settings })
    expect(scenario.settings).toEqual({ gossipNodes: 5 })
    expect(sweepCandidates(instanceWith(scenario), [])[0].scenario).toEqual(scenario)
  })
})

describe('the argument check accepts', () => {
  it('a method that is passed as a callback', async () => {
    await using store = await openNativeStore()
    await Promise.all(['a', 'b'].map((key) => store.put(key, bytes)))
    await Promise.all(['a', 'b'].map(store.delete, store))
    expect(store.list().entries).toEqual([])
    await (await start()).shutdown('SIGTERM', 15)
    expectPrinted()
  })

  it('a delegate with state and helpers of its own', async () => {
    class Counter {
      state = 0
      mergeCounts() {}
      notifyAdmins() {}
      merged() {}
      alike() {}
      localState() {}
    }
    await start({ delegate: new Counter() })
    await start({
      delegate: { state: 0, localState() {}, mergeCounts() {}, merged() {}, save() {} },
    })
    await start({ delegate: { state: 0, alive: () => true, save() {} } }, Serf)
    expectPrinted()
  })

  it('the once() and on() helpers of node:events, which still stop on an abort or a `break`', async () => {
    await using store = await openNativeStore()
    const [list, serf] = [await start(), await start({}, Serf)]
    const loops = [on(list, 'join'), on(serf, 'user'), on(store, 'change')]
    const first = [once(list, 'join'), once(serf, 'user')]
    await Promise.all([joinPeer(list), serf.userEvent('a'), store.put('a', bytes), ...first])
    for (const loop of loops) for await (const _ of loop) break
    const controller = new AbortController()
    const never = once(list, 'fail', controller)
    controller.abort()
    await expect(never).rejects.toMatchObject({ name: 'AbortError' })
    expectPrinted()
  })

  it('an AbortController passed as the options', async () => {
    const controller = new AbortController()
    controller.abort()
    await using store = await openNativeStore()
    await expect(store.put('a', bytes, controller)).rejects.toMatchObject({
      code: 'ERR_KV_ABORTED',
    })
    await using test = createTestNetwork()
    const cluster = await test.join({ logger: { info() {}, warn: console.warn } })
    await expect(cluster.lock('a', buggy, controller)).rejects.toMatchObject({
      code: 'ERR_ABORTED',
    })
    await turn()
    expectPrinted()
  })

  it('an options object whose keys cannot be listed', async () => {
    await using store = await openNativeStore()
    expect(store.list(new Proxy({}, { ownKeys: buggy })).entries).toEqual([])
    expectPrinted()
  })

  it("the simulator's own scenarios", () => {
    for (const { name } of namedScenarios)
      sweepCandidates(scenarioFrom({ scenario: name }, name), [])
    for (let seed = 0; seed < 50; seed++) sweepCandidates(drawScenario(seed), [])
    sweepCandidates(
      scenarioFrom({ $schema: 'a', name: 'a', safetyMs: 1_000, nodes: 3, steps: [] }, 'file'),
      [],
    )
    expectPrinted()
  })
})
