import { AsyncLocalStorage } from 'node:async_hooks'
import { tracingChannel } from 'node:diagnostics_channel'
import { describe, expect, it, onTestFinished } from 'vitest'
import { objectLimits } from '../../src/objects/protocol.ts'
import { createTestNetwork } from '../../src/testing.ts'
import { deploy } from '../leases/support.ts'

const upTo = (count) => Array.from({ length: count }, (_, index) => index)
const errorOf = (promise) => promise.then(() => 'resolved').catch((error) => error)
const notRun = (code) => ({ code, mayHaveRun: false })

class Game {
  inherited() {
    return 'yes'
  }
}

class Room extends Game {
  arrow = () => 'yes'

  constructor(world, home, moves) {
    super()
    Object.assign(this, { world, home, moves })
  }

  get trap() {
    throw new Error('A getter ran.')
  }

  move(move) {
    return this.moves.push(move)
  }

  async think(move, ms) {
    const before = [...this.moves]
    await this.world.advance(ms)
    this.moves = [...before, move]
    return this.moves.length
  }

  list() {
    return this.moves
  }

  where() {
    return this.home
  }

  types(...given) {
    return given.map((each) => Object.prototype.toString.call(each).slice(8, -1))
  }

  fail() {
    throw Object.assign(new Error('illegal move'), { code: 'ILLEGAL' })
  }
}

/** Rooms with a slow database, and a record of their lives. */
async function setUp(count, definition = {}, options = {}) {
  const { world, all } = await deploy(count, options)
  const saved = new Map()
  const events = []
  const leases = []
  const define = ({ cluster, name }) =>
    cluster.objects('room', {
      open: async (id, lease) => {
        events.push(`open ${name}`)
        leases.push(lease)
        await world.advance(20)
        return Object.assign(new Room(world, name, saved.get(id) ?? []), { id })
      },
      close: async (room) => {
        await world.advance(200)
        saved.set(room.id, [...room.moves])
        events.push(`closed ${name}`)
      },
      ...definition,
    })
  const rooms = all.map(define)
  await world.settle()
  /** Opens a room, and names its process and the stub of another one. */
  const open = async (id = 'r') => {
    const name = await rooms[0].get(id).where()
    const index = all.findIndex((each) => each.name === name)
    const other = (index + 1) % count
    return { home: all[index], local: rooms[index], remote: rooms[other], away: all[other] }
  }
  return { world, all, rooms, saved, events, leases, define, open }
}

describe('a distributed object', () => {
  it('opens once for simultaneous callers, and runs their calls one at a time and in order', async () => {
    const { rooms, events, all } = await setUp(3)
    const calls = rooms.flatMap((each, caller) =>
      upTo(5).map((index) => each.get('r').think([caller, index], 10 - index)),
    )
    expect((await Promise.all(calls)).sort((a, b) => a - b)).toEqual(upTo(16).slice(1))
    const moves = await rooms[0].get('r').list()
    for (const caller of upTo(3)) {
      expect(moves.filter(([by]) => by === caller).map(([, index]) => index)).toEqual(upTo(5))
    }
    expect(events).toHaveLength(1)
    const stats = all.map(({ cluster }) => cluster.stats().objects)
    expect(stats[0]).toMatchObject({ calls: 6, waiting: 0 })
    expect(stats.find(({ open }) => open > 0)).toMatchObject({ open: 1, opened: 1, handled: 16 })
  })

  it('lets calls interleave if it is concurrent', async () => {
    const { rooms } = await setUp(1, { concurrent: true })
    const room = rooms[0].get('r')
    expect(await Promise.all([room.think('a', 50), room.think('b', 10)])).toEqual([1, 1])
  })

  it('opens in the least loaded process that defines its type, and stays there', {
    tags: 'slow',
  }, async () => {
    const { world, all, define } = await setUp(2)
    const caller = await world.join()
    const homes = (ids) =>
      Promise.all(ids.map((id) => caller.cluster.objects('room').get(id).where()))
    const first = await homes(upTo(40).map(String))
    expect(all.map(({ cluster }) => cluster.stats().objects.open)).toEqual([20, 20])
    const fresh = await world.join()
    define(fresh)
    await world.settle()
    expect(await homes(upTo(40).map(String))).toEqual(first)
    expect(new Set(await homes(upTo(20).map((id) => `new ${id}`)))).toEqual(new Set([fresh.name]))
  })

  it('closes when idle, and a call during the close waits for the next instance', async () => {
    const { world, rooms, events, leases } = await setUp(2, { idleMs: 1_000 })
    const room = rooms[0].get('r')
    await room.think('long', 3_000)
    await world.advance(900)
    await room.move('a')
    await world.advance(1_100)
    expect(events).toHaveLength(1)
    expect(await room.move('b')).toBe(3)
    expect(events.map((event) => event.split(' ')[0])).toEqual(['open', 'closed', 'open'])
    expect(leases[1].token).toBeGreaterThan(leases[0].token)
  })

  it('still serves each call if idleMs is 0', async () => {
    const { world, rooms } = await setUp(2, { idleMs: 0 })
    for (const index of upTo(5)) {
      expect(await rooms[index % 2].get('r').move(index)).toBe(index + 1)
      await world.advance(50)
    }
  })

  it('can be found with locate(), and a locate() in its own process keeps it open until the result is disposed', {
    tags: 'slow',
  }, async () => {
    const { world, open, events } = await setUp(2, { idleMs: 1_000 })
    const { home, local, remote } = await open()
    const far = await remote.locate('r')
    expect(far).toMatchObject({ member: { name: home.name }, object: undefined })
    const near = await local.locate('r')
    expect(near.object).toBeInstanceOf(Room)
    await world.advance(10_000)
    expect([near.signal.aborted, far.signal.aborted]).toEqual([false, false])
    near[Symbol.dispose]()
    near[Symbol.dispose]()
    await world.advance(1_050)
    expect([near.signal.aborted, events.length]).toEqual([true, 1])
    await world.advance(300)
    expect([far.signal.aborted, events.length]).toEqual([true, 2])
  })

  it('rejects the waiting calls if open throws, and tries to open again for the next call', {
    tags: 'slow',
  }, async () => {
    let opens = 0
    const { world, rooms } = await setUp(3, {
      open: async () => {
        await world.advance(5_000)
        if (++opens === 1) throw new Error('no database')
        return opens === 2 ? undefined : { ping: () => 'pong' }
      },
    })
    for (const error of await Promise.all(rooms.map((each) => errorOf(each.get('r').ping())))) {
      expect(error).toMatchObject({ ...notRun('ERR_HANDLER'), cause: { message: 'no database' } })
    }
    await expect(rooms[0].get('r').ping()).rejects.toThrow('must return an object')
    expect(await rooms[0].get('r').ping()).toBe('pong')
  })

  it('reports an error thrown by close, and can open again', async () => {
    const close = () => Promise.reject(new Error('disk full'))
    const { world, all, rooms } = await setUp(1, { close, idleMs: 100 })
    const errors = []
    all[0].cluster.on('error', (error, origin) => errors.push([error.message, origin]))
    await rooms[0].get('r').move('a')
    await world.advance(500)
    expect(errors).toMatchObject([['disk full', { source: 'object', name: 'room' }]])
    expect(await rooms[0].get('r').move('b')).toBe(1)
  })

  it('gets no second instance when a call times out, and does not run a queued call that has timed out', async () => {
    const { world, all, rooms, events } = await setUp(2)
    const hasty = all[1].cluster.objects('room', { timeoutMs: 10 }).get('r')
    expect(await errorOf(hasty.move('early'))).toMatchObject(notRun('ERR_TIMEOUT'))
    const thinking = rooms[0].get('r').think('slow', 1_000)
    await world.advance(100)
    expect(await errorOf(hasty.move('late'))).toMatchObject({ mayHaveRun: true })
    await thinking
    expect([await hasty.list(), events.length]).toEqual([['slow'], 1])
  })

  it('runs outside the async context of its callers, and its trace events contain no arguments or results', async () => {
    const storage = new AsyncLocalStorage()
    const stores = []
    const look = async () => {
      stores.push(storage.getStore())
      storage.enterWith('neighbour')
      await Promise.resolve()
      return 'secret'
    }
    const { rooms } = await setUp(1, { open: () => look().then(() => ({ look })) })
    const seen = []
    for (const name of ['ask', 'handle']) {
      const start = (context) => seen.push([name, context.name, JSON.stringify(context)])
      const channel = tracingChannel(`hearsay:${name}`).start
      channel.subscribe(start)
      onTestFinished(() => void channel.unsubscribe(start))
    }
    await Promise.all(['a', 'b'].map((user) => storage.run(user, rooms[0].get('r').look, 'secret')))
    storage.disable()
    expect(stores).toEqual([undefined, undefined, undefined])
    expect(seen.map(([kind, name]) => `${kind} ${name}`).join()).toBe(
      'ask room.look,ask room.look,handle room.look,handle room.look',
    )
    expect(seen.join()).not.toContain('secret')
  })
})

describe('distributed objects under faults', () => {
  it.each([1, 2, 3])(
    'lose no call and keep the order of calls in a rolling deploy (seed %i)',
    { tags: 'slow' },
    async (seed) => {
      const { world, all, define, events } = await setUp(3)
      const caller = await world.join()
      const room = caller.cluster.objects('room').get('r')
      const calls = []
      let isOver = false
      const calling = (async () => {
        for (let move = 0; !isOver; move++) {
          calls.push(move % 7 === 0 ? room.think(move, 30) : room.move(move))
          await world.advance(3 * seed + 2)
        }
      })()
      for (const old of all) {
        await world.advance(200)
        await old.stop()
        define(await world.join())
      }
      isOver = true
      await calling
      expect(await Promise.all(calls)).toEqual(upTo(calls.length + 1).slice(1))
      expect(await room.list()).toEqual(upTo(calls.length))
      expect(events.map((event) => event.split(' ')[0]).join(' ')).toMatch(/^(open closed )+open$/)
      expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
    },
  )

  it('lose no call when their process leaves while the calling process is blocked and still joining', {
    tags: 'slow',
  }, async () => {
    const { world, open } = await setUp(2)
    const { home, away } = await open()
    const caller = world.start()
    const heal = world.partition([caller], [away])
    await world.advance(1_500)
    const room = caller.cluster.objects('room').get('r')
    expect([await room.where(), caller.cluster.health().status]).toEqual([home.name, 'joining'])
    const stopped = home.stop()
    await caller.work(1_000)
    heal()
    expect(await room.move('late')).toBe(1)
    await stopped
  })

  it('open again after a crash, without their unsaved state', { tags: 'slow' }, async () => {
    const { world, open } = await setUp(3)
    const { home, remote } = await open()
    const room = remote.get('r')
    await room.move('unsaved')
    const inFlight = errorOf(room.think('lost', 1_000))
    await world.advance(10)
    home.crash()
    expect(await inFlight).toMatchObject({ code: 'ERR_MEMBER_GONE', mayHaveRun: true })
    expect(await room.move('next')).toBe(1)
  })

  it.each(['block', 'pause', 'suspend'])(
    'return no result and skip their close function if their process stalls for longer than the lease (%s)',
    { tags: 'slow' },
    async (how) => {
      const { world, open, events, leases } = await setUp(3)
      const { home, remote, local } = await open()
      const near = await local.locate('r')
      const running = errorOf(local.get('r').think('stale', 22_000))
      const queued = local.get('r').move('queued')
      await world.advance(10)
      home[how](20_000)
      await world.advance(4_000)
      expect(await remote.get('r').move('fresh')).toBe(1)
      expect(await running).toMatchObject({ code: 'ERR_LEASE_LOST', mayHaveRun: true })
      expect([await queued, leases[0].signal.aborted, near.signal.aborted]).toEqual([2, true, true])
      expect(events).not.toContain(`closed ${home.name}`)
      expect(home.cluster.stats().objects.lost).toBe(1)
      expect(home.warnings).toContainEqual(expect.stringContaining('without `close`'))
    },
  )

  it('stay in their process when all processes block at the same time', async () => {
    const { all, open, events } = await setUp(3)
    const { remote } = await open()
    for (const each of all) each.block(2_400)
    expect([await remote.get('r').move('a'), events.length]).toEqual([1, 1])
  })

  it('are dropped when drainTimeoutMs expires if a call hangs', async () => {
    const { open, events, leases } = await setUp(2, {}, { drainTimeoutMs: 3_000 })
    const { home, remote } = await open()
    const hanging = errorOf(remote.get('r').think('never', 20_000))
    const next = remote.get('r').move('next')
    await remote.locate('r')
    await home.stop()
    expect([await next, leases[0].signal.aborted]).toEqual([1, true])
    expect(await hanging).toMatchObject({ mayHaveRun: true })
    expect(events).not.toContain(`closed ${home.name}`)
    expect(home.warnings).toEqual([expect.stringContaining('drainTimeoutMs')])
  })

  it('open in a process that can reach the coordinator, and do not run their close function when that process crashes', async () => {
    await using network = createTestNetwork()
    const coordinator = network.coordinator()
    const all = [await network.join({ coordinator }), await network.join({ coordinator })]
    let closes = 0
    const [rooms] = all.map((cluster) =>
      cluster.objects('room', {
        open: () => ({ where: () => cluster.self.name }),
        close: () => closes++,
      }),
    )
    coordinator.cutOff(all[0])
    const homes = await Promise.all(upTo(6).map((id) => rooms.get(String(id)).where()))
    expect(new Set(homes)).toEqual(new Set([all[1].self.name]))
    network.crash(all[1])
    await network.advance(100)
    expect(closes).toBe(0)
  })
})

describe('the interface of an object', () => {
  it('exposes only methods, and no getters, fields or constructor', async () => {
    const { open } = await setUp(2)
    const room = (await open()).remote.get('r')
    const names = ['constructor', '__proto__', '__defineGetter__', 'trap', 'moves', '']
    for (const name of [...names, 'x'.repeat(100_000)]) {
      const error = await errorOf(room[name]())
      expect(error).toMatchObject(notRun('ERR_NO_HANDLER'))
      expect(error.message.length).toBeLessThan(200)
    }
    expect([await room.inherited(), await room.arrow()]).toEqual(['yes', 'yes'])
    expect(`${await Promise.resolve(room)}`).toBe('[room r]')
    expect(await errorOf(room.fail())).toMatchObject({
      code: 'ERR_HANDLER',
      mayHaveRun: true,
      cause: { code: 'ILLEGAL', message: 'illegal move' },
    })
  })

  it('answers toString, valueOf and similar calls locally, without opening the object', async () => {
    const { world, rooms, events } = await setUp(1)
    const room = rooms[0].get('r')
    expect([room.toString(), [room].toLocaleString()]).toEqual(['[room r]', '[room r]'])
    expect(room.valueOf() === room).toBe(true)
    for (const name of ['hasOwnProperty', 'isPrototypeOf', 'propertyIsEnumerable']) {
      expect(room[name]('move')).toBe(false)
    }
    await world.advance(100)
    expect(events).toEqual([])
  })

  it('copies the arguments at the time of the call, and preserves their types', async () => {
    const { rooms } = await setUp(1)
    const room = rooms[0].get('r')
    const move = ['e4']
    const moving = room.move(move)
    move.push('later')
    await moving
    expect(await room.list()).toEqual([['e4']])
    const types = await room.types(undefined, null, new Date(), 1n, undefined)
    expect(types).toEqual(['Undefined', 'Null', 'Date', 'BigInt', 'Undefined'])
    expect(await errorOf(room.move(() => 1))).toMatchObject(notRun('ERR_DATA'))
  })

  it('accepts ids of up to 255 bytes, and rejects invalid ids and incomplete definitions', async () => {
    const { all, rooms } = await setUp(1)
    const { cluster } = all[0]
    for (const id of ['', undefined, 7, {}, 'é'.repeat(128)]) {
      expect(() => rooms[0].get(id)).toThrow(/id must be (text|a string)/)
    }
    const long = cluster.objects('n'.repeat(255), { open: (id) => ({ id: () => id }) })
    for (const id of ['__proto__', '\ud800', '\0', 'a'.repeat(255), `${'a'.repeat(254)}b`]) {
      expect(await long.get(id).id()).toBe(id)
    }
    expect(() => cluster.objects('room', { idleMs: 5 })).toThrow('`open` must be a function')
    expect(() => cluster.objects('room', { idle: 5 })).toThrow('no option "idle"')
    expect(() => cluster.objects('room', () => ({}))).toThrow('such as { open }, not a function')
    expect(await errorOf(cluster.objects('typo').get('r').a())).toMatchObject(
      notRun('ERR_NO_HANDLER'),
    )
    await all[0].stop()
    expect(await errorOf(rooms[0].get('r').list())).toMatchObject(notRun('ERR_CLOSED'))
  })

  it('refuses objects and calls beyond the limits, without affecting locks or other objects', async () => {
    const real = { ...objectLimits }
    onTestFinished(() => void Object.assign(objectLimits, real))
    Object.assign(objectLimits, { objects: 2, calls: 5, queued: 2 })
    const { rooms, all } = await setUp(2)
    for (const id of 'abcd') await rooms[0].get(id).move(id)
    expect(await errorOf(rooms[0].get('e').move('e'))).toMatchObject(notRun('ERR_OVERLOAD'))
    const results = await Promise.all(upTo(6).map(() => errorOf(rooms[0].get('a').think(0, 10))))
    expect(results.map((each) => each.code ?? each).join(' ')).toBe(
      'resolved resolved resolved ERR_OVERLOAD ERR_OVERLOAD ERR_OVERLOAD',
    )
    expect(results[5].message).toContain('Too many calls wait for room "a"')
    expect(await all[0].cluster.lock('other', () => 'ran')).toBe('ran')
    expect(await rooms[1].get('b').list()).toEqual(['b'])
  })
})

describe('an object whose first host cannot get a lease', () => {
  const ids = upTo(12).map(String)

  async function homesWith(world, all) {
    const [rooms] = all.map(({ cluster, name }) =>
      cluster.objects('room', { open: () => ({ where: () => name }) }),
    )
    await world.advance(1_000)
    return new Set(await Promise.all(ids.map((id) => rooms.get(id).where())))
  }

  it('opens at another host if that one is cut off from the store', async () => {
    const { world, all } = await deploy(2)
    world.defaultStore.cut([all[0].runtime])
    expect(await homesWith(world, all)).toEqual(new Set([all[1].name]))
  })

  it('opens at another host if that one has another temporary folder', async () => {
    const { world, all } = await deploy(1)
    await all[0].cluster.lock('first', () => undefined)
    world.defaultStore = world.coordinator()
    expect(await homesWith(world, [await world.join(), ...all])).toEqual(new Set([all[0].name]))
  })
})
