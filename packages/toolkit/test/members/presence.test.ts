import { beforeEach, describe, expect, it, vi } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import type { Cluster, Presence, PresenceChange } from '../../src/index.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { createTestNetwork, type TestNetwork } from '../../src/testing.ts'

let network: TestNetwork
let other: Cluster
let changes: PresenceChange[]
let room: Presence<string>

beforeEach(async () => {
  network = createTestNetwork()
  other = await network.join()
  room = (await network.join()).presence('room')
  changes = []
  room.on('change', (change) => changes.push(change))
  return () => network.close()
})

const track = (key: string, meta: string) => other.presence('room').track(key, meta)

describe('a presence key that another process tracks', () => {
  it('is reported as joined at once, in one event with the other keys tracked in the same event loop turn, and as left only after the grace period', async () => {
    const untrack = track('ann', 'home')
    track('bob', 'office')
    await network.advance(10)
    expect(changes).toEqual([{ joined: ['ann', 'bob'], left: [] }])
    untrack()
    await network.advance(4_900)
    expect(room.list().map(({ key }) => key)).toEqual(['ann', 'bob'])
    await network.advance(200)
    expect(changes.slice(1)).toEqual([{ joined: [], left: ['ann'] }])
    expect(room.list()).toEqual([{ key: 'bob', metas: ['office'] }])
  })

  it('stays online while at least one track() call is active', async () => {
    const untrack = track('ann', 'home')
    track('ann', 'phone')
    await network.advance(10)
    expect(room.list()).toEqual([{ key: 'ann', metas: ['home', 'phone'] }])
    untrack()
    await network.advance(10_000)
    expect(room.list()).toEqual([{ key: 'ann', metas: ['phone'] }])
    expect(changes).toHaveLength(1)
  })

  it('causes no event if any process tracks it again within the grace period', async () => {
    const untrack = track('ann', 'home')
    await network.advance(10)
    untrack()
    await network.advance(3_000)
    room.track('ann', 'home')
    await network.advance(10_000)
    expect(changes).toEqual([{ joined: ['ann'], left: [] }])
  })

  it('is known to a new process, and goes offline when its process leaves', {
    tags: 'slow',
  }, async () => {
    track('ann', 'home')
    const later = (await network.join()).presence('room')
    expect(later.list()).toEqual([{ key: 'ann', metas: ['home'] }])
    await other.leave()
    await network.advance(5_100)
    expect([room.list(), later.list()]).toEqual([[], []])
  })
})

describe.each([false, true])('presence metadata, with `onDemand: %s`,', (onDemand) => {
  async function open() {
    const [writer, reader] = [other, await network.join()].map((cluster) =>
      cluster.presence('users', { onDemand }),
    )
    const events = []
    reader.on('change', (change) => events.push(change))
    const first = writer.track('ann', 'online')
    reader.on('update', ({ updated }) => events.push([updated, reader.list()[0].metas]))
    await network.advance(10)
    expect(events.splice(0)).toEqual([{ joined: ['ann'], left: [] }])
    return { writer, reader, events, first }
  }

  it('emits `update` when it changes, but not when it stays the same', {
    tags: 'slow',
  }, async () => {
    const { writer, events, first } = await open()
    writer.track('bob', 'online').update('busy')
    for (const status of ['away', 'away']) {
      first.update(status)
      await network.advance(10)
    }
    expect(events).toEqual([{ joined: ['bob'], left: [] }, [['ann'], ['away']]])
    const later = (await network.join()).presence('users')
    await later.ready()
    expect(later.list().map(({ metas }) => metas)).toEqual([['away'], ['busy']])
  })

  it('emits `update` when only a Temporal value in it changes', { tags: 'slow' }, async () => {
    const { events, first } = await open()
    for (const year of [2030, 2031, 2031]) {
      first.update({ until: new Temporal.PlainDate(year, 1, 1), avatar: Buffer.of(1), note: null })
      await network.advance(10)
    }
    expect(events.map(([, [{ until }]]) => until.year)).toEqual([2030, 2031])
  })

  it('has one value for each track() call on a key, and keeps the last value during the grace period', {
    tags: 'slow',
  }, async () => {
    const { writer, reader, events, first } = await open()
    const second = writer.track('ann', 'phone')
    for (const close of [() => undefined, second, first]) {
      close()
      await network.advance(10)
    }
    expect(events.map(([, metas]) => metas)).toEqual([['online', 'phone'], ['online']])
    expect(reader.list()).toEqual([{ key: 'ann', metas: ['online'] }])
    writer.track('ann', 'away')
    await network.advance(10)
    expect(events.slice(2)).toEqual([[['ann'], ['away']]])
  })

  it('is not changed by an update that is too large, or that comes after tracking has ended', {
    tags: 'slow',
  }, async () => {
    const { reader, events, first } = await open()
    expect(() => first.update('x'.repeat(9_000))).toThrow('The limit is 8192')
    first()
    first.update('away')
    first()
    await network.advance(6_000)
    expect([events, reader.list()]).toEqual([[{ joined: [], left: ['ann'] }], []])
  })

  it.each(['message', 'request', 'response'])(
    "reaches another process before the sender's next %s",
    { tags: 'slow' },
    async (news) => {
      const cluster = await network.join()
      const [writer, reader] = [other, cluster].map((each) =>
        each.presence('users', { onDemand, graceMs: 0 }),
      )
      const seen = []
      const look = () => void seen.push(reader.list().flatMap(({ metas }) => metas))
      let tracking = writer.track('resident', 0)
      const steps = [
        () => (tracking = writer.track('ann', 1)),
        () => tracking.update(2),
        () => tracking(),
      ]
      cluster.topic('news').subscribe(look)
      cluster.handle('news', look)
      other.handle('step', (index) => void steps[index]())
      await network.advance(10)
      for (const [index, step] of steps.entries()) {
        if (news === 'response') await cluster.ask(other.self.name, 'step', index).then(look)
        else {
          // Only the first message of a turn is sent immediately, so these put the next ones in a
          // batch.
          for (const text of ['one', 'two']) void other.topic('unrelated').publish(text)
          step()
          if (news === 'message') void other.topic('news').publish(index)
          else void other.ask(cluster.self.name, 'news')
        }
        await network.advance(10)
      }
      expect(seen).toEqual([[0, 1], [0, 2], [0]])
    },
  )
})

describe('presence keys that are tracked on demand', () => {
  const keysOf = (presence: Presence) => presence.list().map(({ key }) => key)
  const onDemand = { onDemand: true, graceMs: 0 }
  const NOTICE = 'hearsay:presence:changed'

  it('are sent only to the processes that have opened the presence', { tags: 'slow' }, async () => {
    await using world = new Deployment(1)
    const all = []
    while (all.length < 6) all.push(await world.join())
    const [tracker, reader, late] = all
    const lobby = tracker.cluster.presence('lobby', onDemand)
    const read = reader.cluster.presence('lobby')
    lobby.track('ann', 0)
    await world.settle()
    const before = tracker.traffic.bytes
    lobby.track('bob', 'x'.repeat(5_000))
    await world.settle()
    expect(Math.floor((tracker.traffic.bytes - before) / 5_000)).toBe(1)
    expect([keysOf(lobby), keysOf(read)]).toEqual([
      ['ann', 'bob'],
      ['ann', 'bob'],
    ])
    await late.cluster.presence('lobby').ready()
    expect(keysOf(late.cluster.presence('lobby'))).toEqual(['ann', 'bob'])
  })

  it('stay correct when all keys go offline and new ones come online, and go offline when their process does', async () => {
    const lobby = other.presence('lobby', onDemand)
    const read = (await network.join()).presence('lobby', onDemand)
    const untrack = lobby.track('ann', 0)
    await network.advance(10)
    untrack()
    lobby.track('bob', 0)
    await network.advance(10)
    expect(keysOf(read)).toEqual(['bob'])
    await other.leave()
    await network.advance(10)
    expect(keysOf(read)).toEqual([])
  })

  it('arrive even if the reader was blocked for longer than the request timeout', {
    tags: 'slow',
  }, async () => {
    const lobby = other.presence('lobby', onDemand)
    const reader = await network.join()
    const read = reader.presence('lobby', onDemand)
    lobby.track('ann', 0)
    await network.advance(10)
    const blocked = network.block(reader, 12_000)
    lobby.track('bob', 0)
    await blocked
    await network.advance(2_000)
    expect(keysOf(read)).toEqual(['ann', 'bob'])
  })

  it('are listed once ready() resolves, even if ready() is called in response to a message published right after the first track()', async () => {
    const reader = await network.join()
    const read = reader.presence('lobby', onDemand)
    const heard = new Promise((resolve) =>
      reader.topic('news').subscribe(() => read.ready().then(() => resolve(keysOf(read)))),
    )
    await network.advance(10)
    other.presence('lobby', onDemand).track('ann', 0)
    await other.topic('news').publish(1)
    expect(await heard).toEqual(['ann'])
  })

  describe('after the tracker has declared a paused reader failed', { tags: 'slow' }, () => {
    async function declareFailed(world: Deployment, pauseMs: number) {
      const all = []
      while (all.length < 3) all.push(await world.join())
      const [tracker, reader] = all
      const [lobby, read] = all.map(({ cluster }) => cluster.presence('lobby', onDemand))
      const untrack = lobby.track('ann', 0)
      lobby.track('bob', 0)
      await world.settle()
      const verdicts = []
      for (const { cluster, name } of [tracker, reader])
        cluster.on('fail', () => verdicts.push(name))
      reader.pause(pauseMs)
      await world.advance(pauseMs - 100)
      expect(verdicts).toEqual([tracker.name])
      untrack()
      const requests = vi.spyOn(tracker.node.requests, 'transfer')
      return { tracker, reader, lobby, read, requests }
    }

    it.each(variants(8_000, 600_000))(
      'reach the reader again when it resumes after %d ms',
      async (ms) => {
        await using world = new Deployment(1)
        const { lobby, read } = await declareFailed(world, ms)
        await world.advance(3_000)
        expect(keysOf(read)).toEqual(['bob'])
        lobby.track('cy', 0)
        await world.settle()
        expect(keysOf(read)).toEqual(['bob', 'cy'])
      },
    )

    it('reach the reader even if the first notice fails', async () => {
      await using world = new Deployment(1)
      const { read, requests } = await declareFailed(world, 8_000)
      const { transfer } = Object.getPrototypeOf(world.processes[0].node.requests)
      let failures = 1
      requests.mockImplementation(function (member, handler, ...rest) {
        const fails = handler === NOTICE && failures-- > 0
        return fails
          ? Promise.reject(new Error('lost'))
          : transfer.call(this, member, handler, ...rest)
      })
      await world.advance(4_000)
      expect(keysOf(read)).toEqual(['bob'])
    })

    it('are no longer sent to a reader that never returns', async () => {
      await using world = new Deployment(1)
      const { reader, lobby, requests } = await declareFailed(world, 8_000)
      reader.powerOff()
      lobby.track('cy', 0)
      await world.advance(10_000)
      expect(requests.mock.calls.map(([member]) => member)).toEqual(['member-3'])
    })
  })

  it.each([
    [
      'has no handler for them, like an agent',
      (late) =>
        late.node.requests.handle(
          NOTICE,
          () => true,
          () => undefined,
        )(),
    ],
    [
      'crashes',
      (late) =>
        late.node.requests.handle(
          NOTICE,
          () => true,
          () => late.powerOff(),
        ),
    ],
  ])('cause no endless notices to a new process that %s', { tags: 'slow' }, async (_, prepare) => {
    await using world = new Deployment(1)
    const tracker = await world.join()
    tracker.cluster.presence('lobby', onDemand).track('ann', 0)
    const requests = vi.spyOn(tracker.node.requests, 'transfer')
    const notices = () => requests.mock.calls.filter(([, handler]) => handler === NOTICE).length
    await world.join()
    const late = world.processes[1]
    prepare(late)
    tracker.node.membership.restarted(late.name)
    await world.advance(20_000)
    expect(notices()).toBeGreaterThan(0)
    requests.mockClear()
    await world.advance(10_000)
    expect(notices()).toBe(0)
  })

  it('cause no more notices to an unresponsive process after it has restarted many times', {
    tags: 'slow',
  }, async () => {
    await using world = new Deployment(1)
    const [tracker, silent] = [await world.join(), await world.join()]
    tracker.cluster.presence('lobby', onDemand).track('ann', 0)
    silent.node.requests.handle(
      NOTICE,
      () => true,
      () => new Promise(() => undefined),
    )
    const requests = vi.spyOn(tracker.node.requests, 'transfer')
    async function noticesAfter(restarts: number) {
      for (let done = 0; done < restarts; done++) {
        tracker.node.membership.restarted(silent.name)
        await world.advance(500)
      }
      requests.mockClear()
      await world.advance(15_000)
      return requests.mock.calls.filter(([, handler]) => handler === NOTICE).length
    }
    const afterOne = await noticesAfter(1)
    expect(afterOne).toBeGreaterThan(0)
    expect(await noticesAfter(10)).toBe(afterOne)
  })

  it('are missing after ready() if their process is blocked, which causes one warning', {
    tags: 'slow',
  }, async () => {
    await using world = new Deployment(1)
    const [tracker, reader] = [await world.join(), await world.join()]
    tracker.cluster.presence('lobby', onDemand).track('ann', 0)
    await world.settle()
    tracker.block(3_000)
    const read = reader.cluster.presence('lobby', onDemand)
    await world.during(Promise.all([read.ready(), read.ready()]))
    expect(keysOf(read)).toEqual([])
    expect(reader.warnings).toEqual([
      expect.stringContaining('presence "lobby" has stopped waiting for member-1 after 2 s'),
    ])
    await world.advance(1_100)
    expect(keysOf(read)).toEqual(['ann'])
  })

  it('cause no warning from ready() if they arrive in time, or if the reader has left', {
    tags: 'slow',
  }, async () => {
    await using world = new Deployment(1)
    const [tracker, reader] = [await world.join(), await world.join()]
    for (const name of ['lobby', 'hall']) tracker.cluster.presence(name, onDemand).track('ann', 0)
    await world.settle()
    await reader.cluster.presence('lobby', onDemand).ready()
    await world.during(reader.cluster.leave())
    await world.during(reader.cluster.presence('hall', onDemand).ready())
    expect(reader.warnings).toEqual([])
  })

  it('require `onDemand` to be a boolean', () => {
    expect(() => other.presence('lobby', { onDemand: 'yes' })).toThrow('must be a boolean')
  })
})
