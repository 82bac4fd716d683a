// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { codesOf, deploy } from '../leases/support.ts'

const upTo = (count) => Array.from({ length: count }, (_, index) => index)
const errorOf = (promise) => promise.then(() => 'resolved').catch((error) => error)
const never = () => new Promise(() => undefined)

/** Counters that are saved in `close`. `run(name)` calls the function of that name in `scripts`. */
async function setUp(count, definition = {}) {
  const { world, all } = await deploy(count, { drainTimeoutMs: 25_000 })
  const saved = new Map()
  const opened = []
  const scripts = {}
  const errors = []
  const define = (home, name, more) => {
    const objects = home.cluster.objects(name, {
      open: async (id, lease, life) => {
        const counter = {
          id,
          home,
          lease,
          life,
          count: saved.get(id) ?? 0,
          add: () => ++counter.count,
          run: (script, ...given) => scripts[script](counter, ...given),
          other: (otherId, type = name) => home.cluster.objects(type).get(otherId),
        }
        opened.push(counter)
        await scripts.open?.(counter)
        return counter
      },
      close: async (counter) => {
        await scripts.close?.(counter)
        saved.set(counter.id, counter.count)
      },
      ...more,
    })
    home.cluster.on('error', (error) => errors.push(error))
    return objects
  }
  const counters = all.map((home) => define(home, 'counter', definition))
  for (const home of all) define(home, 'serial')
  await world.settle()
  /** Opens a counter, and gives it with a stub at a process other than its own. */
  const open = async (id = 'a') => {
    await counters[0].get(id).add()
    const live = opened.findLast((each) => each.id === id)
    const away = all[(all.indexOf(live.home) + 1) % count]
    return { live, home: live.home, away, stub: away.cluster.objects('counter').get(id) }
  }
  return { world, all, counters, saved, opened, scripts, errors, open }
}

describe('a distributed object', () => {
  it('aborts life.signal before close() runs, and aborts lease.signal after close() but before the object opens again', async () => {
    const { world, open, scripts } = await setUp(2, { idleMs: 1_000 })
    const { live, stub } = await open()
    const seen = []
    const look = () => void seen.push([live.life.signal.aborted, live.lease.signal.aborted])
    scripts.close = () => world.advance(500).then(look)
    scripts.open = look
    await world.advance(1_200)
    await stub.add()
    expect(seen).toEqual([
      [true, false],
      [true, true],
    ])
  })

  it('aborts both life.signal and lease.signal if `open` throws or the lease is lost', async () => {
    const { world, open, scripts, opened, counters } = await setUp(3)
    const { home } = await open()
    home.pause(20_000)
    await world.advance(21_000)
    scripts.open = () => Promise.reject(new Error('no database'))
    await errorOf(counters[0].get('b').add())
    const aborted = opened.flatMap(({ life, lease }) => [life.signal.aborted, lease.signal.aborted])
    expect(aborted).toEqual([true, true, true, true])
  })

  it('stays open while idle until every keepOpen() is released, but still closes in a deploy', async () => {
    const { world, open, saved } = await setUp(2, { idleMs: 1_000 })
    const { live } = await open()
    const [one, other] = [live.life.keepOpen(), live.life.keepOpen()]
    one()
    one[Symbol.dispose]()
    await world.advance(60_000)
    other[Symbol.dispose]()
    await world.advance(900)
    expect(saved.size).toBe(0)
    await world.advance(200)
    expect(saved.get('a')).toBe(1)
    const again = await open()
    again.live.life.keepOpen()
    await again.home.stop()
    expect([saved.get('a'), again.home.warnings]).toEqual([2, []])
  })

  it('finishes the running call before it closes on life.close(), and passes later calls to the next instance in order', async () => {
    const { world, open, scripts, opened } = await setUp(2)
    const { stub } = await open()
    scripts.end = async (counter) => {
      counter.life.close()
      await world.advance(100)
      return counter.add()
    }
    expect(await Promise.all([stub.run('end'), stub.add(), stub.add()])).toEqual([2, 3, 4])
    expect(opened).toHaveLength(2)
  })

  it('serves one call if life.close() is called during open', async () => {
    const { counters, scripts, opened } = await setUp(2)
    scripts.open = ({ life }) => life.close()
    const stub = counters[0].get('a')
    expect([await stub.add(), await stub.add(), opened.length]).toEqual([1, 2, 2])
  })

  it('opens in another process if a deploy interrupts it while it is opening', async () => {
    const { world, all, scripts, opened } = await setUp(2)
    const caller = await world.join()
    scripts.open = ({ life: { signal } }) =>
      new Promise((_, reject) =>
        signal.addEventListener('abort', () => reject(new Error('aborted'))),
      )
    const adding = caller.cluster.objects('counter').get('a').add()
    await world.advance(100)
    scripts.open = undefined
    await opened[0].home.stop()
    expect([await adding, all.flatMap(({ warnings }) => warnings)]).toEqual([1, []])
  })
})

describe('an object with `concurrent: true` during a deploy', () => {
  const leaveMs = async (world, home) => {
    const from = world.now
    await home.stop()
    return world.now - from
  }

  it('moves at once if life.signal ends its long poll', async () => {
    const { world, open, scripts } = await setUp(3, { concurrent: true })
    const { home, stub } = await open()
    scripts.poll = ({ life }) =>
      new Promise((resolve) => life.signal.addEventListener('abort', () => resolve('again')))
    const polling = stub.run('poll')
    await world.advance(100)
    expect(await leaveMs(world, home)).toBeLessThan(500)
    expect([await polling, await stub.add()]).toEqual(['again', 2])
  })

  it('is closed even if a long poll ignores life.signal, and that call is rejected', async () => {
    const { world, open, scripts } = await setUp(3, { concurrent: true })
    const { home, stub } = await open()
    scripts.poll = (counter) => new Promise((resolve) => (counter.wake = resolve)).then(counter.add)
    scripts.close = (counter) => world.advance(3_000).then(() => void world.after(1, counter.wake))
    const polling = errorOf(stub.run('poll'))
    await world.advance(100)
    expect(await leaveMs(world, home)).toBeLessThan(25_000)
    expect(await polling).toMatchObject({ code: 'ERR_ABORTED', mayHaveRun: true })
    expect([await stub.add(), home.warnings]).toEqual([2, []])
  })

  it.each(['counter', 'serial'])(
    "still accepts the calls that it makes to itself through another object while it is closing under steady load (other object's type: %s)",
    async (type) => {
      const { world, open, scripts } = await setUp(3, { concurrent: true })
      const { home, stub } = await open()
      scripts.out = (counter, id) => counter.other(id, type).run('back')
      scripts.back = (counter) => world.advance(200).then(() => counter.other('a', 'counter').add())
      const calls = []
      let isOver = false
      const calling = (async () => {
        for (; !isOver; await world.advance(20)) calls.push(stub.run('out', `b${calls.length}`))
      })()
      await world.advance(1_000)
      expect(await leaveMs(world, home)).toBeLessThan(1_500)
      isOver = true
      await calling
      const counts = (await Promise.all(calls)).sort((one, other) => one - other)
      expect(counts).toEqual(upTo(calls.length).map((index) => index + 2))
    },
  )

  it.each(['counter', 'serial'])(
    'closes without a deadlock when it and a %s object are waiting for each other',
    async (type) => {
      const { world, open, scripts } = await setUp(3, { concurrent: true })
      const { home, away, stub } = await open()
      scripts.cross = (counter, ...other) => world.advance(300).then(counter.other(...other).add)
      const other = away.cluster.objects(type).get('b')
      const calls = Promise.all([other.run('cross', 'a', 'counter'), stub.run('cross', 'b', type)])
      await world.advance(100)
      expect(await leaveMs(world, home)).toBeLessThan(1_500)
      expect([await calls, await stub.add()]).toEqual([[2, 1], 3])
    },
  )

  it.each([1, 3])(
    'accepts no calls while its close function runs, except those that the close function itself causes (%i processes)',
    async (count) => {
      const { world, open, scripts, saved, errors } = await setUp(count, { concurrent: true })
      const { home, away } = await open()
      const back = (counter) => world.advance(500).then(counter.other('a', 'counter').add)
      scripts.back = back
      scripts.close = async (counter) => {
        if (counter.id !== 'a' || saved.has('a')) return
        await counter.other('a').add()
        await counter.other('b', 'serial').run('back')
        await world.advance(500)
      }
      const foreign = away.cluster.objects('serial').get('c').run('back')
      await world.advance(100)
      expect(await leaveMs(world, home)).toBeLessThan(3_000)
      expect([await foreign, errors]).toEqual([4, []])
    },
  )

  it('closes even if other objects keep calling it', async () => {
    const { world, all, open, scripts } = await setUp(3, { concurrent: true })
    const { home, away } = await open()
    scripts.slow = (counter) => world.advance(1_000).then(counter.add)
    scripts.relay = (counter) => counter.other('a').run('slow')
    const relays = upTo(6).map((id) => away.cluster.objects('counter').get(`r${id}`))
    const calls = []
    let isOver = false
    const calling = (async () => {
      for (; !isOver; await world.advance(50)) calls.push(relays[calls.length % 6].run('relay'))
    })()
    await world.advance(2_000)
    expect(await leaveMs(world, home)).toBeLessThan(3_500)
    isOver = true
    await calling
    expect(new Set(await Promise.all(calls)).size).toBe(calls.length)
    expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
  })
})

describe.each([1, 3])('when all %i processes leave', (count) => {
  it('a running method and a close function can still call other objects, whether those are open or not', async () => {
    const { world, all, counters, scripts, saved, errors } = await setUp(count)
    scripts.send = async (counter) => {
      await world.advance(3_000)
      return [await counter.other('closed').add(), await counter.other('new').add()]
    }
    scripts.close = (counter) => counter.id === 'lobby' || counter.other('lobby').add()
    await counters[0].get('closed').add()
    const sending = errorOf(counters[0].get('a').run('send'))
    await world.advance(100)
    const from = world.now
    await Promise.all([...all.map((each) => each.stop()), sending])
    expect(Object.fromEntries(saved)).toEqual({ a: 0, closed: 2, new: 1, lobby: 4 })
    expect([errors, world.now - from < 6_000]).toEqual([[], true])
  })

  it('an object stops accepting calls early enough that it can save the changes of every successful call', async () => {
    const { world, all, open, scripts, saved } = await setUp(count)
    const { home, stub } = await open('hanging')
    scripts.hang = never
    void errorOf(stub.run('hang'))
    await world.advance(100)
    const leaving = Promise.all(all.map((each) => each.stop()))
    await world.advance(19_000)
    const busy = home.cluster.objects('counter').get('busy')
    let confirmed = 0
    let result = await errorOf(busy.add())
    for (; result === 'resolved'; confirmed++)
      result = await errorOf(world.advance(5).then(busy.add))
    await leaving
    expect([result, saved.get('busy')]).toMatchObject([
      { code: 'ERR_CLOSED', mayHaveRun: false },
      confirmed,
    ])
  })
})

describe.each(['open', 'run', 'close'])('an object whose "%s" function hangs', (where) => {
  const hang = async (definition) => {
    const context = await setUp(2, { timeoutMs: 5_000, idleMs: 1_000, ...definition })
    const { world, scripts, counters, opened } = context
    const hanging = new Promise((resolve) => (context.wake = resolve))
    scripts[where] = () => (opened.length === 1 ? hanging : undefined)
    const stub = counters[0].get('a')
    const first = errorOf(where === 'run' ? stub.run('run') : stub.add())
    await world.advance(7_000)
    return { ...context, stub, first, home: opened[0].home }
  }

  it('causes one warning, and is reported in health() until the function continues', async () => {
    const { world, home, stub, wake } = await hang({})
    expect(await errorOf(stub.add())).toMatchObject({ code: 'ERR_TIMEOUT' })
    await world.advance(20_000)
    const named = expect.stringContaining(`"${where}" of counter "a"`)
    expect(home.warnings).toEqual([named])
    expect(home.cluster.health().reasons).toEqual([{ code: 'object-stuck', message: named }])
    wake()
    await stub.add()
    expect(codesOf(home)).toEqual([])
  })

  it('is abandoned after stuckMs, and is not closed if it continues later', async () => {
    const { world, home, stub, wake, opened, saved } = await hang({ stuckMs: 9_000 })
    expect(await stub.add()).toBe(1)
    expect([opened.length, opened[0].lease.signal.aborted]).toEqual([2, true])
    expect([codesOf(home), home.cluster.stats().objects.lost]).toEqual([[], 1])
    expect(home.warnings[1]).toContain('given up')
    wake()
    await world.advance(100)
    expect([saved.size, await stub.add()]).toEqual([where === 'close' ? 1 : 0, 2])
  })
})

it('abandoning an object after stuckMs rejects the stuck call, and moves the queued calls to the next instance', async () => {
  const { open, scripts } = await setUp(2, { stuckMs: 2_000 })
  const { stub } = await open()
  scripts.hang = never
  expect(await Promise.all([errorOf(stub.run('hang')), stub.add()])).toMatchObject([
    { code: 'ERR_LEASE_LOST', mayHaveRun: true },
    1,
  ])
})

describe('a process in which `open` keeps failing', () => {
  const setUpBroken = async () => {
    const context = await setUp(4, { idleMs: 3_600_000 })
    context.scripts.open = ({ home }) =>
      home === context.all[3] && Promise.reject(new Error('down'))
    const fails = async (id, caller) =>
      (await errorOf(context.counters[caller % 3].get(String(id)).add())) !== 'resolved'
    return { ...context, fails }
  }

  it.each([0, 5_000])(
    'gets fewer new objects than its share, and is not chosen again for an object that it failed to open (objects opened %i ms apart)',
    async (ms) => {
      const { world, fails } = await setUpBroken()
      let failures = 0
      for (const id of upTo(ms > 0 ? 14 : 100)) {
        if (ms > 0) await world.advance(ms)
        if (!(await fails(id, id))) continue
        failures++
        expect(await fails(id, id + 1)).toBe(false)
      }
      expect(failures).toSatisfy((count) => count >= 3 && count <= (ms > 0 ? 4 : 10))
    },
  )

  it('gets new objects again once `open` works', async () => {
    const { all, scripts, fails } = await setUpBroken()
    for (const id of upTo(60)) await fails(id, 0)
    scripts.open = undefined
    for (const id of upTo(80)) await fails(`new ${id}`, 0)
    expect(all[3].cluster.stats().objects.open).toBeGreaterThan(25)
  })

  it('is still avoided for new objects after one invalid id has failed to open in every process, and the callers of that id get the error', async () => {
    const { all, scripts, fails, counters } = await setUpBroken()
    for (const id of upTo(40)) await fails(id, 0)
    scripts.open = ({ home, id }) =>
      (home === all[3] || id === 'wrong') && Promise.reject(new Error('failed'))
    for (const _ of upTo(9)) await expect(counters[0].get('wrong').add()).rejects.toThrow('failed')
    expect(await fails('right', 0)).toBe(false)
  })
})
