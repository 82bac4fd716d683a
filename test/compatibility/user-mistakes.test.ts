// What a program in plain JavaScript is told about its own errors, with no logger unless a test gives one.
import { openNativeStore } from '@hearsay/kv'
import { MemberLinks, Memberlist, MemoryNetwork } from '@hearsay/memberlist'
import { Serf } from '@hearsay/serf'
import { drawScenario, namedScenarios, scenarioFrom, sweepCandidates } from '@hearsay/simulator'
import { createTestNetwork } from 'hearsay/testing'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'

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

describe('a listener that throws', () => {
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

  it.each(sources)('is printed once by %s, and costs the others no event', async (_, open) => {
    const [source, event, cause] = await open()
    const other = vi.fn()
    source
      .on(event, buggy)
      .on(event, () => Promise.resolve().then(buggy))
      .on(event, other)
    await Promise.all([cause(), cause(), cause()]).then(turn)
    expect(other).toHaveBeenCalledTimes(3)
    expectPrinted(WITH_STACK)
  })

  it.each(sources)('is not printed by %s if somebody listens for warnings', async (_, open) => {
    const [source, event, cause] = await open()
    const codes = []
    source.on(event, buggy).on('warning', ({ code }) => codes.push(code))
    await Promise.resolve(cause()).then(turn)
    expect([codes, printed]).toEqual([['callback-failed'], []])
  })

  it.each(sources)('is printed by %s if it is the listener for warnings', async (_, open) => {
    const [source] = await open()
    source.on('warning', buggy).on('unknown', buggy)
    await turn()
    expectPrinted(WITH_STACK)
  })

  it('goes to the logger with its error', async () => {
    const logger = { warn: vi.fn() }
    await joinPeer((await start({ logger })).on('join', buggy))
    expect(logger.warn.mock.calls[0][0].err.stack).toMatch(WITH_STACK)
    expectPrinted()
  })

  it('costs the others no message in the toolkit, even if the logger fails too', async () => {
    await using test = createTestNetwork()
    const topic = (await test.join({ logger: { info() {}, warn: buggy } })).topic('a')
    const other = vi.fn()
    for (const listener of [buggy, other]) topic.subscribe(listener)
    await topic.publish(1)
    expect(other).toHaveBeenCalledOnce()
    expectPrinted(WITH_STACK)
  })
})

describe('a hook', () => {
  it.each(['localState', 'mergeRemoteState', 'merge', 'alive'])(
    '%s that throws is printed',
    async (hook) => {
      await joinPeer(await start({ delegate: { [hook]: buggy } }), {
        delegate: { localState: () => bytes },
      })
      expectPrinted(WITH_STACK)
    },
  )

  it.each([
    ['text', '{"a":1}', []],
    ['a list of entries', [['a', 1]], []],
    ['a list of bytes', [1, 2], [1, 2]],
  ])('that returns %s sends it whole or not at all', async (_, result, sent) => {
    const list = await start({ delegate: { localState: () => result, ackPayload: () => result } })
    const state = []
    const peer = await joinPeer(list, {
      delegate: { mergeRemoteState: (got) => state.push(...got) },
    })
    expect([state, [...(await peer.ping(list.local)).payload]]).toEqual([sent, sent])
    expectPrinted(...(sent.length > 0 ? [] : [/localState.*nothing was sent/, /ackPayload/]))
  })

  it.each([
    ['merge', 'refused', () => undefined],
    ['merge', 'accepted', () => 1],
    ['alive', 'accepted', () => undefined],
    ['alive', 'refused', () => Promise.resolve()],
    ['alive', 'refused', () => 1],
  ])('%s without a boolean result warns once that the peer is %s', async (hook, result, answer) => {
    const list = await start({ delegate: { [hook]: answer } })
    await Promise.all([joinPeer(list), joinPeer(list)])
    expect(list.members).toHaveLength(result === 'accepted' ? 3 : 1)
    expectPrinted(`${hook} returned .* is ${result}`)
  })

  it('for links sends no answer that is a promise, and no text', async () => {
    const [one, two] = [await start(), await start()]
    await using asker = await MemberLinks.open(one, { port: 0 })
    await using answerer = await MemberLinks.open(two, { port: 0 })
    await one.join([`127.0.0.1:${two.bound.port}`])
    answerer.answer('late', (content) => Promise.resolve(content))
    for (const data of [bytes, 'text']) {
      expect(await asker.ask(two.local.name, 'late', { form: 1, data })).toBeUndefined()
    }
    expectPrinted(/answer: Nothing was sent/, /ask: Nothing was sent/)
  })
})

describe('a mistake in the arguments', () => {
  class GoDelegate {
    NotifyMsg() {}
  }

  it.each([
    [{ key: 'hunter2' }, /"key" is ignored. Did you mean secretKey\?.*not encrypted/],
    [{ SecretKey: 'hunter2' }, /secretKey\?.*not encrypted/],
    [{ bindAddr: '127.0.0.1' }, /bind: { host, port }\?.*every interface/],
    [{ bind: { address: '127.0.0.1' } }, /bind.host\?.*every interface/],
    [{ probeInterval: 5 }, /probeIntervalMs\?/],
    [{ lable: 'a' }, /label\?/],
    [{ delegate: new GoDelegate() }, /delegate.NotifyMsg/],
    [{ database: 'hunter2', workers: 2 }, /ignores "database", "workers"/],
  ])('of create causes one warning without its value: %j', async (options, pattern) => {
    await start(options)
    await start(options, Serf)
    expectPrinted(pattern, pattern)
    expect(printed.join()).not.toContain('hunter2')
  })

  it('of a store names the right option and the consequence, once', async () => {
    await using store = await openNativeStore({ dir: 'data' })
    await store.put('a', bytes, 50)
    await store.put('a', bytes, { ifAbsent: 'true' })
    for (let times = 0; times < 500; times++) expect(store.list('tmp/').entries).toHaveLength(1)
    await store.put('b', bytes, { expiresAt: 1_900_000_000 })
    store.on('changed', buggy)
    expectPrinted(
      /storage\?.*nothing is stored/,
      /{ ttlMs }.*never expires/,
      /boolean, not string.*overwritten/,
      /{ prefix }.*every key/,
      /in seconds/,
      /Did you mean "change"/,
    )
  })

  it("goes to the toolkit's logger, unless the call refuses it", async () => {
    await using test = createTestNetwork()
    const logger = { info() {}, warn: vi.fn() }
    const map = (await test.join({ logger })).map('a')
    await map.set('a', 1, 50)
    await expect(map.set('a', 2, { ttl: 50 })).rejects.toMatchObject({ code: 'ERR_CONFIG' })
    await turn()
    expect(map.get('a')).toBe(1)
    expect(logger.warn.mock.calls).toEqual([[expect.stringMatching(/{ ttlMs }.*never expires/)]])
    expectPrinted()
  })

  it('causes at most 100 warnings for one store', async () => {
    await using store = await openNativeStore()
    for (let index = 0; index < 200; index++) store.on(`a${index}`, buggy).off(`a${index}`, buggy)
    expect(printed).toHaveLength(100)
  })
})

describe('nothing is printed for', () => {
  it('a method that serves as a callback', async () => {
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
      localState() {}
    }
    await start({ delegate: new Counter() })
    await start({ delegate: { state: 0, localState() {} } })
    expectPrinted()
  })

  it('options that refuse to be listed', async () => {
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
