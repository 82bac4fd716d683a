import { once } from 'node:events'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { variants } from '../../../../test/support/variants.ts'
import { local, MemberLinks, Memberlist } from '../../src/index.ts'

ignoreStalls()

const MIB = 1024 * 1024
const never = () => new Promise(() => {})
const codeOf = (call) => call.then(String, ({ code }) => code)

/** On a loaded machine, no join may time out, and no probe may fail. */
const longTimeouts = { tcpTimeoutMs: 60_000, probeIntervalMs: 600_000 }

async function member(name) {
  const bind = { host: '127.0.0.1', port: 0 }
  const list = await Memberlist.create({
    ...local(),
    ...longTimeouts,
    gossipIntervalMs: 10,
    name,
    bind,
  })
  onTestFinished(() => list.shutdown())
  const links = await MemberLinks.open(list, { port: 0 })
  links.handle('greet', async (bytes, { from }) => `${bytes.toString()}, ${from}`)
  return { list, links, address: `127.0.0.1:${list.bound.port}` }
}

async function pair() {
  const [a, b] = [await member('a'), await member('b')]
  await Promise.all([once(b.list, 'join'), a.list.join([b.address])])
  return { a, b }
}

/** Registers the handler `held`. Resolves at its first call, with its signal and a way to reply. */
const hold = (links) =>
  new Promise((called) => {
    links.handle('held', (_, { signal }) => new Promise((reply) => called({ signal, reply })))
  })

describe.each([
  ['another member', 'b'],
  ['this member', 'a'],
])('a request to %s', (_, to) => {
  async function start() {
    const members = await pair()
    return { list: members.a.list, client: members.a.links, server: members[to].links }
  }

  it('gets the reply of an asynchronous handler', async () => {
    const { list, client } = await start()
    expect(await client.request(list.member(to), 'greet', '你好')).toEqual(Buffer.from('你好, a'))
  })

  it('is not changed when the caller or the handler reuses its buffer', async () => {
    const { client, server } = await start()
    const [sent, reply] = [Buffer.alloc(1), Buffer.alloc(1)]
    server.handle('echo', (bytes) => reply.fill(bytes))
    const calls = ['x', 'y'].map((text) => client.request(to, 'echo', sent.fill(text)))
    expect((await Promise.all(calls)).join()).toBe('x,y')
  })

  it('gets the bytes that the reply had when the handler returned', async () => {
    const { client, server } = await start()
    const reply = Buffer.from('x')
    server.handle('read', () => {
      void Promise.resolve().then(() => reply.fill('y'))
      return reply
    })
    expect(String(await client.request(to, 'read'))).toBe('x')
  })

  it('gets an empty reply if the handler returns nothing', async () => {
    const { client, server } = await start()
    server.handle('quiet', () => {})
    expect(await client.request(to, 'quiet')).toHaveLength(0)
  })

  it.each([
    ['rejects', () => Promise.reject(Object.assign(new Error('no'), { code: 7 })), /: no$/, 7],
    ['throws', () => JSON.parse('{'), /JSON/, undefined],
    ['returns an object', () => ({}), /must return a string/, 'ERR_CONFIG'],
    ['returns too much', () => new Uint8Array(16 * MIB + 1), /A reply may/, 'ERR_TOO_LARGE'],
  ])('fails with the reason if the handler %s', async (_what, handler, message, code) => {
    const { client, server } = await start()
    server.handle('bad', handler)
    const error = await client.request(to, 'bad').catch((thrown) => thrown)
    expect(error.code).toBe('ERR_HANDLER')
    expect(error.message).toMatch(message)
    expect(error.cause.code).toBe(code)
  })

  it('fails once its handler is removed', async () => {
    const { client, server } = await start()
    server.handle('gone', never)()
    expect(await codeOf(client.request(to, 'gone'))).toBe('ERR_NO_HANDLER')
  })

  it('times out', async () => {
    const { client, server } = await start()
    server.handle('held', never)
    expect(await codeOf(client.request(to, 'held', '', { timeoutMs: 5 }))).toBe('ERR_TIMEOUT')
  })

  it("fires the handler's signal when it is aborted", async () => {
    const { client, server } = await start()
    const [held, controller] = [hold(server), new AbortController()]
    const code = codeOf(client.request(to, 'held', '', { signal: controller.signal }))
    const { signal } = await held
    controller.abort()
    expect(await code).toBe('ERR_ABORTED')
    await expect.poll(() => signal.aborted, { interval: 5 }).toBe(true)
  })

  it('fails when the calling member shuts down', async () => {
    const { list, client, server } = await start()
    const held = hold(server)
    const code = codeOf(client.request(to, 'held'))
    await held
    await list.shutdown()
    expect(await code).toBe('ERR_CLOSED')
  })

  it('works with ask and answer', async () => {
    const { client, server } = await start()
    server.answer('echo', (content) => content)
    expect(String(await client.request(to, 'echo', 'x'))).toBe('x')
    const reply = await client.ask(to, 'greet', { form: 1, data: Buffer.from('hi') })
    expect(reply).toEqual({ form: 1, data: Buffer.from('hi, a') })
  })

  it.each(variants([16_384, 0], [4, 16 * MIB]))(
    'is refused only by a handler with %i hung calls of %i bytes',
    { tags: 'slow' },
    async (count, length) => {
      const { client, server } = await start()
      const controller = new AbortController()
      const options = { signal: controller.signal, timeoutMs: 100_000 }
      let running = 0
      const allRunning = new Promise((resolve) => {
        server.handle('hung', () => {
          if (++running === count) resolve('all running')
          return never()
        })
      })
      const data = new Uint8Array(length)
      const calls = Array.from({ length: count }, () =>
        codeOf(client.request(to, 'hung', data, options)),
      )
      expect(await Promise.race([allRunning, ...calls])).toBe('all running')
      controller.abort()
      const patient = { timeoutMs: 30_000 }
      expect(await codeOf(client.request(to, 'hung', 'x', patient))).toBe('ERR_OVERLOAD')
      expect(await codeOf(client.request(to, 'greet', 'hi', patient))).toBe('hi, a')
      expect(running).toBe(count)
    },
  )
})

describe('a request', () => {
  it.each([
    ['an unknown member', ['nobody', 'greet'], 'ERR_UNKNOWN_MEMBER'],
    ['no member', [undefined, 'greet'], 'ERR_CONFIG'],
    ['an object as data', ['a', 'greet', {}], 'ERR_CONFIG'],
    ['a reserved name', ['a', 'hearsay:map'], 'ERR_CONFIG'],
    ['a fired signal', ['a', 'greet', '', { signal: AbortSignal.abort() }], 'ERR_ABORTED'],
  ])('with %s is refused', async (_, given, code) => {
    const { links } = await member('a')
    expect(await codeOf(links.request(...given))).toBe(code)
  })

  it('reaches a new member from the listener for join', async () => {
    const [a, b] = [await member('a'), await member('b')]
    const reply = new Promise((resolve) => {
      a.list.on('join', (event) => resolve(codeOf(a.links.request(event.member, 'greet', 'hi'))))
    })
    await b.list.join([a.address])
    expect(await reply).toBe('hi, a')
  })

  it('reuses the snapshot of its member until that member changes', async () => {
    const { a, b } = await pair()
    const byName = vi.spyOn(a.list.node.snapshots, 'byName')
    const calls = [a.links.request('b', 'greet'), a.links.request('b', 'greet')]
    expect(byName).toHaveBeenCalledOnce()
    await Promise.all(calls)
    await Promise.all([once(a.list, 'leave'), b.list.leave({ timeoutMs: 60_000 })])
    expect(await codeOf(a.links.request('b', 'greet'))).toBe('ERR_MEMBER_GONE')
  })

  it('fails when its member goes away', async () => {
    const { a, b } = await pair()
    const held = hold(b.links)
    const code = codeOf(a.links.request('b', 'held'))
    await held
    await b.list.shutdown()
    expect(await code).toBe('ERR_MEMBER_GONE')
  })

  it('is still answered by a member that is closing', { tags: 'slow' }, async () => {
    const { a, b } = await pair()
    const held = hold(b.links)
    const result = codeOf(a.links.request('b', 'held', '', { timeoutMs: 60_000 }))
    const { reply } = await held
    setTimeout(() => reply('late'), 500)
    await b.list.close()
    expect(await result).toBe('late')
  })
})

describe("a member's links", () => {
  it('are shared by concurrent openings', async () => {
    const { list, links } = await member('a')
    void links.close()
    const [one, two] = await Promise.all([MemberLinks.open(list), MemberLinks.open(list)])
    expect(one.port).toBe(two.port)
    expect(list.local.speaks.links.port).toBe(one.port)
  })

  it('lose only the handlers of the user that closes', async () => {
    const { a, b } = await pair()
    const second = await MemberLinks.open(b.list)
    second.handle('more', () => 'yes')
    expect(await codeOf(a.links.request('b', 'more'))).toBe('yes')
    await Promise.all([second.close(), second.close()])
    expect(await codeOf(a.links.request('b', 'more'))).toBe('ERR_NO_HANDLER')
    expect(await codeOf(a.links.request('b', 'greet', 'hi'))).toBe('hi, a')
    expect(await codeOf(second.request('a', 'greet'))).toBe('ERR_CLOSED')
  })

  it('refuse a later opening that asks for another port', async () => {
    const { list, links } = await member('a')
    await expect(MemberLinks.open(list, { port: 1 })).rejects.toThrow('already open on port')
    await expect(MemberLinks.open(list, { port: links.port })).resolves.toBeDefined()
  })

  it('are withdrawn with their last user, and can be opened again', async () => {
    const { a, b } = await pair()
    await a.links.request('b', 'greet')
    await Promise.all([once(a.list, 'update'), b.links.close()])
    expect(a.list.member('b').speaks.links).toBeUndefined()
    expect(await codeOf(a.links.request('b', 'greet'))).toBe('ERR_NO_HANDLER')
    const [, again] = await Promise.all([once(a.list, 'update'), MemberLinks.open(b.list)])
    again.handle('greet', () => 'back')
    expect(await codeOf(a.links.request('b', 'greet'))).toBe('back')
  })

  it('free their port when the member closes', async () => {
    const [a, b] = [await member('a'), await member('b')]
    await Promise.all([a.list.close(), b.links.close()])
    const { port } = a.links
    expect((await MemberLinks.open(b.list, { port })).port).toBe(port)
  })

  it.each([
    ['list', 'links'],
    ['links', 'list'],
  ])(
    'deliver pending messages if the %s closes before the %s',
    { tags: 'slow' },
    async (...order) => {
      const { a, b } = await pair()
      let arrived = 0
      b.list.on('message', () => arrived++)
      await a.links.request('b', 'greet')
      const bytes = new Uint8Array(200_000)
      const sent = Array.from({ length: 100 }, () => codeOf(a.list.sendReliable('b', bytes)))
      for (const part of order) {
        if (part === 'list') await a.list.leave({ timeoutMs: 60_000 })
        await a[part].close()
      }
      expect(new Set(await Promise.all(sent))).toEqual(new Set(['undefined']))
      expect(arrived).toBe(100)
    },
  )
})

it.each(['list', 'links'])(
  "disposing of the %s does not call an application's own close",
  async (part) => {
    const a = await member('a')
    let count = 0
    a[part].close = () => count++
    await a[part][Symbol.asyncDispose]()
    expect(count).toBe(0)
    expect(await codeOf(a.links.request('a', 'greet'))).toBe('ERR_CLOSED')
  },
)
