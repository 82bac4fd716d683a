import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { globalClock } from '../../../memberlist/src/clock.ts'
import { ClientKeeper } from '../../src/coordinators/mongodb/client-keeper.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => vi.useRealTimers())

const SOCKET_TIMEOUT_MS = 8_000
const URGENT = { isUrgent: true }
const refusal = new Error('The server refuses the operation.')
const advance = (ms: number) => vi.advanceTimersByTimeAsync(ms)
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** A keeper whose first client is open. A call resolves with the number of the client that answered. */
async function connected() {
  const server = { loginMs: 100, replyMs: 10, refusesLogins: false, refusesOperations: false }
  const clients = []
  const create = () => {
    const client = {
      number: clients.length + 1,
      isDead: false,
      isClosed: false,
      operations: 0,
      open: async () => {
        await sleep(server.loginMs)
        if (server.refusesLogins) throw new Error('The server has too many connections.')
      },
      ping: () => (client.isDead ? new Promise(() => undefined) : sleep(server.replyMs)),
      close: async () => void Object.assign(client, { isClosed: true }),
    }
    clients.push(client)
    return client
  }
  const keeper = new ClientKeeper({ clock: globalClock, create, isReply: (e) => e === refusal })
  const operate = async (client) => {
    const { isDead } = client
    client.operations++
    await sleep(isDead ? SOCKET_TIMEOUT_MS : server.replyMs)
    if (isDead) throw new Error('The socket has timed out.')
    if (server.refusesOperations) throw refusal
    return client.number
  }
  const call = ({ timeoutMs = 1_000, isUrgent = false } = {}) =>
    new Promise((resolve) => {
      const controller = new AbortController()
      const timer = setTimeout(() => [controller.abort(), resolve('timed out')], timeoutMs)
      void keeper
        .run(operate, controller.signal, isUrgent)
        .then(resolve, ({ message }) => resolve(message))
        .then(() => clearTimeout(timer))
    })
  const finish = async (options?: object) => {
    let outcome: unknown
    void call(options).then((result) => (outcome = result))
    while (outcome === undefined) await advance(10)
    return outcome
  }
  const cut = () => {
    for (const client of clients) client.isDead = true
  }
  const open = () => clients.filter(({ isClosed }) => !isClosed).map(({ number }) => number)
  await finish()
  return { keeper, server, clients, call, finish, cut, open }
}

describe("when a MongoDB client's connections are dead, the client keeper", () => {
  it.each([true, false])(
    'sends the second attempt to a new client (urgent: %s)',
    async (isUrgent) => {
      const { cut, finish } = await connected()
      cut()
      expect([await finish({ isUrgent }), await finish({ isUrgent })]).toEqual(['timed out', 2])
    },
  )

  it('creates no client if no call follows the timeout', async () => {
    const { cut, call, clients } = await connected()
    cut()
    void call()
    await advance(SOCKET_TIMEOUT_MS)
    expect(clients).toHaveLength(1)
  })

  it('creates one new client for many timeouts', async () => {
    const { cut, call, clients } = await connected()
    cut()
    for (const isUrgent of [true, true, false, false, false, false]) void call({ isUrgent })
    await advance(1_000)
    for (const isUrgent of [true, true, false, false]) void call({ isUrgent })
    await advance(1_000)
    expect(clients).toHaveLength(2)
  })

  it('replaces the client after a timeout in the queue, and frees the slots of the dead operations', async () => {
    const { cut, call, finish } = await connected()
    cut()
    for (let count = 0; count < 3; count++) void call({ timeoutMs: 10_000 })
    expect([await finish(), await finish()]).toEqual(['timed out', 2])
  })

  it('still runs at most three ordinary operations after the dead ones have ended', async () => {
    const { cut, call, clients } = await connected()
    cut()
    for (let count = 0; count < 3; count++) void call()
    await advance(1_000)
    void call()
    await advance(SOCKET_TIMEOUT_MS - 1_000)
    clients[1].operations = 0
    for (let count = 0; count < 6; count++) void call()
    await advance(1)
    expect(clients[1].operations).toBe(3)
  })

  it('closes the old client only when its last operation has ended', async () => {
    const { cut, call, open } = await connected()
    cut()
    void call()
    await advance(500)
    void call()
    await advance(500)
    void call()
    await advance(SOCKET_TIMEOUT_MS - 501)
    expect(open()).toEqual([1, 2])
    await advance(1)
    expect(open()).toEqual([2])
  })

  it('keeps the new client when a call on the old client times out', async () => {
    const { cut, call, clients } = await connected()
    cut()
    void call()
    void call({ timeoutMs: 2_000, isUrgent: true })
    await advance(1_000)
    void call()
    await advance(2_000)
    void call()
    expect(clients).toHaveLength(2)
  })

  it("does not take the old client's network error for a reply", async () => {
    const { cut, finish, server } = await connected()
    cut()
    server.loginMs = 500
    await finish({ timeoutMs: SOCKET_TIMEOUT_MS - 100 })
    expect(await finish()).toBe(2)
  })

  it('replaces the client for an urgent call even just after a replacement', async () => {
    const { cut, finish } = await connected()
    for (const next of [2, 3]) {
      cut()
      expect([await finish(URGENT), await finish(URGENT)]).toEqual(['timed out', next])
    }
  })

  it('tries a new client only every 2 s while logins are refused, and recovers afterwards', async () => {
    const { cut, finish, server, clients, open } = await connected()
    cut()
    server.refusesLogins = true
    for (let count = 0; count < 16; count++) await finish({ timeoutMs: 250 })
    expect(clients).toHaveLength(3)
    expect(open()).toEqual([1])
    server.refusesLogins = false
    expect([await finish(), await finish()]).toEqual(['timed out', 4])
  })
})

describe("when only one of a MongoDB client's connections is dead, the client keeper", () => {
  async function afterTimeout(options) {
    const setting = await connected()
    setting.server.loginMs = 2_500
    setting.cut()
    await setting.finish(options)
    setting.clients[0].isDead = false
    return setting
  }

  it('sends the next urgent call to that client, without waiting for a new login', async () => {
    const { finish } = await afterTimeout(URGENT)
    expect(await finish(URGENT)).toBe(1)
  })

  it('still replaces the client for the ordinary calls', async () => {
    const { finish } = await afterTimeout({})
    await finish(URGENT)
    expect(await finish({ timeoutMs: 3_000 })).toBe(2)
  })
})

describe('when MongoDB is only slow, the client keeper', () => {
  it.each([false, true])(
    'keeps the client if the late reply arrives before the new login (the reply is an error: %s)',
    async (refusesOperations) => {
      const { call, finish, server, open } = await connected()
      Object.assign(server, { replyMs: 1_100, loginMs: 2_000, refusesOperations })
      await finish()
      void call({ timeoutMs: 3_000 })
      await advance(3_000)
      expect(open()).toEqual([1])
    },
  )

  it('creates one new client in a minute of timeouts', async () => {
    const { finish, server, clients } = await connected()
    server.replyMs = 2_500
    for (let count = 0; count < 60; count++) await finish()
    expect(clients).toHaveLength(2)
  })

  it('creates no third client while the server has not answered the first', async () => {
    const { finish, server, clients } = await connected()
    server.replyMs = SOCKET_TIMEOUT_MS
    for (let count = 0; count < 7; count++) await finish()
    expect(clients).toHaveLength(2)
  })

  it('returns the result of a call that was running on the replaced client', async () => {
    const { call, server } = await connected()
    server.replyMs = 2_000
    const results = Promise.all([call(), call({ timeoutMs: 3_000 })])
    await advance(1_000)
    void call()
    await advance(2_000)
    expect(await results).toEqual(['timed out', 1])
  })

  it('does not make an urgent call wait after an ordinary call has timed out', async () => {
    const { finish, server } = await connected()
    Object.assign(server, { replyMs: 900, loginMs: 2_000 })
    await finish({ timeoutMs: 250 })
    expect(await finish(URGENT)).toBe(1)
  })

  it('creates no client for a call that has spent most of its time in the queue', async () => {
    const { call, server, clients } = await connected()
    server.replyMs = 300
    for (let count = 0; count < 20; count++) void call()
    await advance(1_000)
    void call()
    await advance(1_000)
    expect(clients).toHaveLength(1)
  })
})

describe('closing the MongoDB client keeper', () => {
  it.each([
    ['during the login of a new client', 50],
    ['after a replacement', 200],
  ])('closes every client %s', async (_, delayMs) => {
    const { keeper, cut, call, finish, open } = await connected()
    cut()
    await finish()
    void call()
    await advance(delayMs)
    await keeper.close()
    expect(open()).toEqual([])
  })

  it('rejects a call that waits for the new client', async () => {
    const { keeper, cut, call, finish } = await connected()
    cut()
    await finish()
    const waiting = call()
    await keeper.close()
    expect(await waiting).toBe('the connection was closed')
  })

  it('keeps a later timeout from creating a client', async () => {
    const { keeper, cut, call, clients } = await connected()
    cut()
    void call(URGENT)
    await advance(1)
    await keeper.close()
    await advance(2_000)
    expect(clients).toHaveLength(1)
  })
})
