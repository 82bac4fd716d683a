import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../src/clock.ts'
import { Memberlist } from '../../src/index.ts'
import { encodeUserStream } from '../../src/wire/user.ts'
import { bytes, text } from './bytes.ts'
import { settle, VirtualCluster } from './virtual-cluster.ts'

const MESSAGE = encodeUserStream(bytes('late'), bytes('sender'))

/** The real timers that are set. Only a test fires them, so that a stall cannot end a wait. */
const realTimers = new Map<() => void, number>()
beforeEach(() => {
  realTimers.clear()
  vi.spyOn(systemClock, 'after').mockImplementation((delayMs, task) => {
    realTimers.set(task, delayMs)
    return () => realTimers.delete(task)
  })
  onTestFinished(() => vi.restoreAllMocks())
})

/** Returns the real time that a call needs while the fake timers stand still. */
async function realMsOf(call) {
  let realMs = 0
  while (!(await hasEnded(call))) {
    const [[task, delayMs]] = realTimers
    realMs += delayMs
    task()
  }
  return realMs
}

/** Returns the time that a call needs on the fake timers, in steps of 5 ms. */
async function durationMsOf(call) {
  const startedAt = performance.now()
  while (!(await hasEnded(call))) vi.advanceTimersByTime(5)
  return performance.now() - startedAt
}

/** A member, and a function that sends it all of a reliable message but the last byte. */
async function receiver(peers = ['a', 'b', 'c', 'd', 'e']) {
  const cluster = new VirtualCluster()
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const [list] = await cluster.startAll(['receiver', ...peers])
  await cluster.elapse(1_000)
  const received: string[] = []
  list.on('message', (message) => received.push(text(message.bytes)))
  const sender = await cluster.network.transport({ host: '10.0.0.9', port: 7946 })
  onTestFinished(() => sender[Symbol.asyncDispose]())
  const begin = async () => {
    const stream = await cluster.finish(sender.dial(list.local, { timeoutMs: 10_000 }))
    await cluster.finish(stream.write(MESSAGE.subarray(0, -1)))
    return async () => {
      await cluster.finish(stream.write(MESSAGE.subarray(-1)))
      expect(await cluster.finish(stream.read())).toBeUndefined()
      await stream.close()
    }
  }
  return { cluster, list, received, begin }
}

async function hasEnded(call) {
  return await Promise.race([call.then(() => true), settle().then(() => false)])
}

describe('a reliable message that is still arriving', () => {
  it('is delivered and confirmed before close() ends', async () => {
    const { cluster, list, received, begin } = await receiver()
    const finish = await begin()
    const closed = list.close()
    await cluster.elapse(100)
    await finish()
    await cluster.elapse(50)
    expect(await hasEnded(closed)).toBe(true)
    expect(received).toEqual(['late'])
  })

  it('is delivered if its stream opens while close() waits for an earlier one', async () => {
    const { cluster, list, received, begin } = await receiver()
    const finishFirst = await begin()
    const closed = list.close()
    await cluster.elapse(100)
    const finishSecond = await begin()
    await finishFirst()
    await cluster.elapse(50)
    expect(await hasEnded(closed)).toBe(false)
    await finishSecond()
    await cluster.elapse(50)
    expect(await hasEnded(closed)).toBe(true)
    expect(received).toEqual(['late', 'late'])
  })

  it('is delivered if its stream opens while close() waits for one without a message', async () => {
    const { cluster, list, received, begin } = await receiver()
    await using prober = await cluster.network.transport({ host: '10.0.0.10', port: 7946 })
    const probe = await cluster.finish(prober.dial(list.local, { timeoutMs: 10_000 }))
    const closed = list.close()
    await cluster.elapse(30)
    const finish = await begin()
    await probe.close()
    await cluster.elapse(10)
    await finish()
    await cluster.finish(closed)
    expect(received).toEqual(['late'])
  })

  it('is delivered if its stream opens late in a slow goodbye', async () => {
    const { cluster, list, received, begin } = await receiver(['last'])
    const closed = list.close()
    await cluster.elapse(30)
    const finish = await begin()
    void cluster.members[1].close()
    await cluster.elapse(10)
    await finish()
    await cluster.finish(closed)
    expect(received).toEqual(['late'])
  })

  it('delays a leave by 250 ms at most', async () => {
    const { list, begin } = await receiver()
    await begin()
    expect(await durationMsOf(list.leave())).toBe(250)
  })

  it('delays a leave by 250 ms at most, although further streams keep opening', async () => {
    const { cluster, list, begin } = await receiver()
    await begin()
    const left = list.leave()
    await cluster.elapse(200)
    await begin()
    expect(await hasEnded(left)).toBe(false)
    await cluster.elapse(100)
    expect(await hasEnded(left)).toBe(true)
  })

  it('does not delay a leave beyond its timeout', async () => {
    const { list, begin } = await receiver()
    await begin()
    expect(await durationMsOf(list.leave({ timeoutMs: 110 }))).toBe(110)
  })

  it('is delivered to a member without peers', async () => {
    const { cluster, list, received, begin } = await receiver([])
    const finish = await begin()
    const closed = list.close()
    await cluster.elapse(100)
    await finish()
    await cluster.finish(closed)
    expect(received).toEqual(['late'])
  })
})

it('a quiet member without peers leaves at once', async () => {
  const { list } = await receiver([])
  expect(await hasEnded(list.leave())).toBe(true)
})

it('a stream that ends without a message delays a leave only to the end of that period', async () => {
  await using cluster = new VirtualCluster()
  const [list] = await cluster.startAll(['receiver', 'a', 'b', 'c', 'd', 'e'])
  await cluster.elapse(1_000)
  await using prober = await cluster.network.transport({ host: '10.0.0.9', port: 7946 })
  const stream = await cluster.finish(prober.dial(list.local, { timeoutMs: 10_000 }))
  const left = list.leave()
  await cluster.elapse(30)
  expect(await hasEnded(left)).toBe(false)
  await stream.close()
  expect(await durationMsOf(left)).toBe(25)
})

describe('a member that closes', () => {
  async function sixMembers() {
    const cluster = new VirtualCluster()
    onTestFinished(() => cluster[Symbol.asyncDispose]())
    const [list, sender] = await cluster.startAll(['receiver', 'sender', 'a', 'b', 'c', 'd'])
    await cluster.elapse(1_000)
    const received: string[] = []
    list.on('message', (message) => received.push(text(message.bytes)))
    const { local } = list
    return { cluster, list, received, send: (what) => sender.sendReliable(local, what) }
  }

  it('gets the whole of a burst that its sender sends in waves', async () => {
    const { cluster, list, received, send } = await sixMembers()
    list.once('message', () => void list.close())
    await cluster.finish(Promise.all(Array.from({ length: 50 }, () => send('burst'))))
    expect(received).toHaveLength(50)
  })

  it('gets messages that follow each other with pauses of 20 ms', async () => {
    const { cluster, list, received, send } = await sixMembers()
    const closed = list.close()
    for (const what of ['one', 'two', 'three', 'four']) {
      await cluster.elapse(20)
      await cluster.finish(send(what))
    }
    await cluster.finish(closed)
    expect(received).toEqual(['one', 'two', 'three', 'four'])
  })

  it('ends after one step of fake timers, although a message has arrived meanwhile', async () => {
    const { cluster, list, send } = await sixMembers()
    const closed = list.close()
    await cluster.finish(send('last'))
    vi.advanceTimersByTime(1_000)
    expect(await realMsOf(closed)).toBe(250)
  })

  it('ends after one step of fake timers that precedes its goodbye', async () => {
    await using cluster = new VirtualCluster()
    const lists = await cluster.startAll(['a', 'b'])
    for (const list of lists) list.beforeLeave(async () => {})
    const closed = Promise.all(lists.map((list) => list.close()))
    vi.advanceTimersByTime(1_000)
    await realMsOf(closed)
    expect(vi.getTimerCount()).toBe(0)
  })

  it('ends after 250 ms of real time if fake timers stand still and a listener never ends', async () => {
    const { cluster, list, send } = await sixMembers()
    list.on('message', () => new Promise(() => {}))
    await cluster.finish(send('job'))
    const closed = list.close()
    expect(await realMsOf(closed)).toBe(250)
  })

  it('counts real time on real sockets, however far fake timers advance', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
    onTestFinished(() => vi.useRealTimers())
    const list = await Memberlist.create({ bind: { host: '127.0.0.1', port: 0 } })
    onTestFinished(() => list.shutdown())
    list.node.unfinished.activity.running++
    const left = list.leave()
    await vi.advanceTimersByTimeAsync(1_000)
    expect(await realMsOf(left)).toBe(250)
  })

  it("sets no real timer on a simulation's clock", async () => {
    const { cluster, list } = await sixMembers()
    list.node.clock = { ...list.node.clock }
    await cluster.finish(list.close())
    expect(systemClock.after).not.toHaveBeenCalled()
  })

  it('leaves no real timer behind', async () => {
    const { cluster, list } = await sixMembers()
    await cluster.finish(list.close())
    expect(realTimers.size).toBe(0)
  })

  const sleep = (delayMs) => new Promise((resolve) => setTimeout(resolve, delayMs))

  it.each(['message', 'event'])('lets a listener for "%s" await and reply', async (name) => {
    const { cluster, list, send } = await sixMembers()
    const results = []
    cluster.members[1].on('message', (message) => results.push(text(message.bytes)))
    list.once(name, () => sleep(80).then(() => list.sendReliable('sender', 'result')))
    await cluster.finish(send('job'))
    await cluster.finish(list.close())
    expect(results).toEqual(['result'])
  })

  it.each([
    ['is synchronous', () => {}, 25],
    ['ends after 60 ms', () => sleep(60), 100],
    ['rejects after 60 ms', () => sleep(60).then(() => Promise.reject(new Error('No.'))), 100],
    ['never ends', () => new Promise(() => {}), 250],
    ['awaits close()', (list) => list.close(), 250],
  ])('needs a limited time if a listener for messages %s', async (_, listener, expectedMs) => {
    const { cluster, list } = await sixMembers()
    list.on('warning', () => {}).on('message', () => listener(list))
    const closed = list.close()
    await cluster.members[1].send(list.local, 'packet')
    expect(await durationMsOf(closed)).toBe(expectedMs)
  })

  it('does not wait for a listener for other events', async () => {
    const { list } = await sixMembers()
    const listener = vi.fn(() => new Promise(() => {}))
    list.on('leave', listener)
    expect(await durationMsOf(list.close())).toBe(25)
    expect(listener).toHaveBeenCalled()
  })

  it('stops its timers at the limit, although messages keep arriving', async () => {
    const { cluster, list, send } = await sixMembers()
    const left = list.leave()
    for (let step = 0; step < 30; step++) await cluster.finish(send('more'))
    expect(await hasEnded(left)).toBe(true)
    const setTimer = vi.spyOn(globalThis, 'setTimeout')
    for (let step = 0; step < 10; step++) await cluster.finish(send('more'))
    const delays = setTimer.mock.calls.map(([, delayMs]) => delayMs)
    // After `mockRestore()`, Vitest still remembers the spy. The `restoreAllMocks()` of a later
    // file would then replace the real `setTimeout` with this test's fake one.
    vi.restoreAllMocks()
    expect(delays).not.toContain(25)
  })

  it('gets the rest of a burst after its event loop was blocked for 300 ms', async () => {
    const { cluster, list, received, send } = await sixMembers()
    const closed = list.close()
    await cluster.finish(send('before'))
    // After a jump, every due timer runs once, and the timers that it sets start late.
    setTimeout.clock.jump(300)
    await settle()
    await cluster.finish(send('after'))
    await cluster.finish(closed)
    expect(received).toEqual(['before', 'after'])
  })

  it('needs 25 ms if no message arrives', async () => {
    const { cluster, list } = await sixMembers()
    const closed = list.close()
    await cluster.elapse(25)
    expect(await hasEnded(closed)).toBe(true)
  })

  it('waits no longer because of a stream that carries no message', async () => {
    const { cluster, list } = await sixMembers()
    const newcomer = await cluster.start('newcomer')
    const closed = list.close()
    await cluster.finish(newcomer.join([`${list.local.host}:${list.local.port}`]))
    await cluster.elapse(25)
    expect(await hasEnded(closed)).toBe(true)
  })

  it('waits no longer after a goodbye that took over 25 ms', async () => {
    await using cluster = new VirtualCluster()
    const [list, last] = await cluster.startAll(['first', 'last'])
    await cluster.elapse(1_000)
    const left = list.leave()
    await cluster.elapse(30)
    expect(await hasEnded(left)).toBe(false)
    void last.close()
    await cluster.elapse(1)
    expect(await hasEnded(left)).toBe(true)
  })
})

it('a join that a slow delegate holds up does not delay the leave of the seed', async () => {
  await using cluster = new VirtualCluster()
  let isAsked = false
  const localState = () => {
    isAsked = true
    return new Promise(() => {})
  }
  const seed = await cluster.start('seed', { delegate: { localState } })
  const newcomer = await cluster.start('newcomer')
  newcomer.join([`${seed.local.host}:${seed.local.port}`]).catch(() => {})
  await cluster.until(() => isAsked)
  expect(await hasEnded(seed.leave())).toBe(true)
})
