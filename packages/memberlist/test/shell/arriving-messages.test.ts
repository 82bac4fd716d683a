import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { encodeUserStream } from '../../src/wire/user.ts'
import { bytes, text } from './bytes.ts'
import { settle, VirtualCluster } from './virtual-cluster.ts'

const MESSAGE = encodeUserStream(bytes('late'), bytes('sender'))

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

  it('delays a leave until 250 ms after its stream was opened at most', async () => {
    const { cluster, list, begin } = await receiver()
    await begin()
    const left = list.leave()
    await cluster.elapse(200)
    expect(await hasEnded(left)).toBe(false)
    await cluster.elapse(50)
    expect(await hasEnded(left)).toBe(true)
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
    const { cluster, list, begin } = await receiver()
    await begin()
    const left = list.leave({ timeoutMs: 100 })
    await cluster.elapse(110)
    expect(await hasEnded(left)).toBe(true)
  })

  it('does not delay the leave of a member without peers', async () => {
    const { list, begin } = await receiver([])
    await begin()
    expect(await hasEnded(list.leave())).toBe(true)
  })
})

it('needs no further timer for a stream that turns out to carry no message', async () => {
  await using cluster = new VirtualCluster()
  const [list] = await cluster.startAll(['receiver', 'a', 'b', 'c', 'd', 'e'])
  await cluster.elapse(1_000)
  await using prober = await cluster.network.transport({ host: '10.0.0.9', port: 7946 })
  const stream = await cluster.finish(prober.dial(list.local, { timeoutMs: 10_000 }))
  const left = list.leave()
  await cluster.elapse(30)
  expect(await hasEnded(left)).toBe(false)
  await stream.close()
  expect(await hasEnded(left)).toBe(true)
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
    expect(await hasEnded(closed)).toBe(true)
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
