// @module-tag slow
import { describe, expect, it, vi } from 'vitest'
import { openNativeStore } from '../../src/index.ts'
import { MemoryStorage } from '../storage/memory-storage.ts'
import { virtualHosts } from './hosts.ts'

const absent = { ifAbsent: true }

/** Stores that have found each other. Each argument has the options of one. */
async function joined(...options) {
  const { cluster, cut, start } = virtualHosts()
  const hosts = []
  for (const each of options) {
    hosts.push(await start(hosts.length + 1, openNativeStore(each)))
    if (hosts.length > 1) await hosts.at(-1).join(1)
  }
  await cluster.elapse(2_000)
  const outcomeOf = (promise) => cluster.finish(promise.catch((error) => error))
  let count = 0
  const tryWrite = ({ store }, more) =>
    outcomeOf(store.put(`key${count++}`, '', { ...absent, ...more }))
  /** The other hosts end without a word, and the first one declares them failed. */
  async function silence(...others) {
    const left = hosts[0].store.stats().peers - others.length
    for (const { list } of others) await list.shutdown()
    await cluster.until(() => hosts[0].store.stats().peers === left)
  }
  return { cluster, cut, start, hosts, outcomeOf, tryWrite, silence }
}

const disks = (count) => Array.from({ length: count }, () => ({ storage: new MemoryStorage() }))

describe('A store whose two peers have fallen silent', () => {
  it('refuses a conditional write, and gives the command that forgets them', async () => {
    const { hosts, silence, tryWrite } = await joined({}, {}, {})
    await silence(hosts[1], hosts[2])
    const error = await tryWrite(hosts[0])
    expect(error).toMatchObject({
      code: 'ERR_KV_INCOMPLETE',
      data: { missing: ['host2', 'host3'] },
    })
    expect(error.message).toContain('`hearsay forget host2 host3`')
    expect(hosts[0].store.stats().keys).toBe(0)
  })

  it('refuses the conditional write that was waiting for them', async () => {
    const { cut, hosts, outcomeOf, silence } = await joined({}, {}, {})
    cut.add('host1')
    const writing = hosts[0].store.put('key', '', { ...absent, timeoutMs: 30_000 }).catch((e) => e)
    await silence(hosts[1], hosts[2])
    expect(await outcomeOf(writing)).toMatchObject({ code: 'ERR_KV_INCOMPLETE' })
  })

  it('takes other writes, and conditional ones once it has forgotten them', async () => {
    const { cluster, hosts, outcomeOf, silence, tryWrite } = await joined({}, {}, {})
    await silence(hosts[1], hosts[2])
    expect(await outcomeOf(hosts[0].store.put('plain', ''))).toMatchObject({ existed: false })
    for (const name of ['host2', 'host3']) {
      expect(await cluster.finish(hosts[0].store.forget(name))).toMatchObject({ wasKnown: true })
    }
    expect(await tryWrite(hosts[0])).toMatchObject({ holders: [] })
  })
})

describe('The last of two stores takes conditional writes', () => {
  it('after the other has left', async () => {
    const { cluster, hosts, tryWrite } = await joined({}, {})
    await cluster.finish(hosts[1].list.leave())
    expect(await tryWrite(hosts[0])).toMatchObject({ holders: [] })
  })

  it('after the other has closed its store', async () => {
    const { cluster, hosts, tryWrite } = await joined({}, {})
    await cluster.finish(hosts[1].store.close())
    await cluster.until(() => hosts[0].store.stats().peers === 0)
    expect(await tryWrite(hosts[0])).toMatchObject({ holders: [] })
  })

  it('if a member with a new name has joined at its address before the verdict', async () => {
    const { cluster, hosts, tryWrite } = await joined({}, {})
    await hosts[1].list.shutdown()
    const { settings } = hosts[0].list
    const at = { host: '10.0.0.2', port: 7946 }
    await cluster.join(await cluster.start('renamed', { ...settings, at }), hosts[0].list)
    await cluster.until(() => hosts[0].store.stats().peers === 0)
    expect(await tryWrite(hosts[0])).toMatchObject({ holders: [] })
  })
})

describe('After all stores with a disk have stopped', () => {
  async function stopped(stop) {
    const options = disks(2)
    const scene = await joined(...options)
    await scene.tryWrite(scene.hosts[0])
    await stop(scene)
    for (const host of scene.hosts) await host.stop()
    const restart = (number, more) =>
      scene.start(number, openNativeStore({ storage: options[number - 1].storage.reopen() }), more)
    return { ...scene, restart }
  }
  const inTurn = async ({ cluster, hosts }) => {
    for (const { list } of hosts) await cluster.finish(list.leave())
  }

  it('the one that stopped first refuses conditional writes until it is ready beside the other', async () => {
    const { cluster, restart, tryWrite } = await stopped(inTurn)
    const first = await restart(1)
    expect(await tryWrite(first)).toMatchObject({ data: { missing: ['host2'] } })
    await restart(2)
    await first.join(2)
    await cluster.finish(first.store.ready({ searchMs: 0 }))
    expect(await tryWrite(first)).toMatchObject({ holders: ['host2'] })
  })

  it('the one that stopped first tells doctor which store to forget', async () => {
    const { restart } = await stopped(inTurn)
    const text = expect.stringContaining('hearsay forget host2')
    expect((await restart(1)).report().problems).toMatchObject([{ code: 'kv-out-of-touch', text }])
  })

  it('the one that stopped last takes conditional writes alone', async () => {
    const { restart, tryWrite } = await stopped(inTurn)
    expect(await tryWrite(await restart(2))).toMatchObject({ holders: [] })
  })

  it('a copy takes conditional writes under another label', async () => {
    const { restart, tryWrite } = await stopped(inTurn)
    expect(await tryWrite(await restart(1, { label: 'drill' }))).toMatchObject({ holders: [] })
  })

  it('neither of two that left together takes itself for the last', async () => {
    const { restart, tryWrite } = await stopped(({ cluster, hosts }) =>
      cluster.finish(Promise.all(hosts.map(({ list }) => list.leave()))),
    )
    for (const number of [1, 2]) {
      const options = { reconnectIntervalMs: 0 }
      expect(await tryWrite(await restart(number, options))).toMatchObject({
        code: 'ERR_KV_INCOMPLETE',
      })
    }
  })
})

it('Two restarted stores do not vouch for each other while the third one is missing', async () => {
  const options = disks(3)
  const { cluster, hosts, start, tryWrite } = await joined(...options)
  await tryWrite(hosts[0])
  for (const { list } of hosts) await list.shutdown()
  const restart = async (number) => {
    await cluster.finish(hosts[number - 1].store.close())
    return start(number, openNativeStore({ storage: options[number - 1].storage.reopen() }))
  }
  const [first, second] = [await restart(1), await restart(2)]
  await second.join(1)
  await cluster.elapse(2_000)
  expect(await tryWrite(first)).toMatchObject({ data: { missing: ['host3'] } })
  await cluster.finish(second.store.forget('host3'))
  expect(await tryWrite(first)).toMatchObject({ holders: ['host2'] })
})

it('A store that is outnumbered by replaced hosts follows their successor, but not at once', async () => {
  const { cluster, hosts, silence, start, tryWrite } = await joined({}, {}, {})
  await tryWrite(hosts[0])
  await silence(hosts[1], hosts[2])
  await cluster.until(() => hosts[0].list.allMembers.length === 1)
  await (await start(4, openNativeStore())).join(1)
  await cluster.elapse(8_000)
  expect(await tryWrite(hosts[0])).toMatchObject({ code: 'ERR_KV_INCOMPLETE' })
  await cluster.elapse(3_000)
  expect(await tryWrite(hosts[0])).toMatchObject({ holders: ['host4'] })
})

it('The smaller side of a split does not follow a peer that noticed the split late', async () => {
  const { cluster, hosts, tryWrite } = await joined({}, {})
  await tryWrite(hosts[0])
  await cluster.elapse(10_000)
  const [early, ...late] = hosts.map(({ store }) => store.replica)
  const report = (replicas, tell) => {
    for (const { touch } of replicas) for (const name of 'abc') tell(touch, name)
  }
  const claims = { answersConditions: true }
  report([early, ...late], (touch, name) => touch.present({ name, address: name, claims }))
  report([early], (touch, name) => touch.failed(name))
  await cluster.until(() => early.peers.all.some(({ isInTouch }) => isInTouch))
  report(late, (touch, name) => touch.failed(name))
  // Among many stores, the regular questions may skip a peer until gossip has forgotten the others.
  await cluster.elapse(2_000)
  report([early, ...late], (touch, name) => touch.gossipForgot(name))
  await cluster.elapse(1_000)
  expect(await tryWrite(hosts[0])).toMatchObject({ code: 'ERR_KV_INCOMPLETE' })
})

it('A new store waits for the keys of a store that its seed suspects', async () => {
  const { cluster, start } = virtualHosts()
  const { list: holder, store } = await start(2, openNativeStore())
  const at = { host: '10.0.0.1', port: 7946 }
  const seed = await cluster.start('seed', { ...holder.settings, at })
  await cluster.join(holder, seed)
  await cluster.finish(store.put('key', 'value'))
  await holder.shutdown()
  await cluster.until(() => seed.member('host2').state === 'suspect')
  const newcomer = await start(3, openNativeStore())
  await newcomer.join(1)
  expect(newcomer.store.stats().peers).toBe(1)
})

describe('A conditional write without acks', () => {
  /** Starts a write, and returns when the first store has made it, before its push has arrived. */
  async function written({ cluster, hosts }, value = '', options = {}) {
    const outcome = hosts[0].store.put('key', value, { ...absent, ...options }).catch((e) => e)
    await cluster.until(() => hosts[0].store.get('key') !== undefined)
    return { outcome }
  }

  it('succeeds only once another store has it', async () => {
    const { hosts, tryWrite } = await joined({}, {})
    expect(await tryWrite(hosts[0])).toMatchObject({ holders: ['host2'] })
  })

  it('does not wait with acks: 0', async () => {
    const { hosts, tryWrite } = await joined({}, {})
    expect(await tryWrite(hosts[0], { acks: 0 })).toMatchObject({ holders: [] })
  })

  it('does not wait for a program without a disk if its own store has one', async () => {
    const { hosts, tryWrite } = await joined(...disks(1), {})
    expect(await tryWrite(hosts[0])).toMatchObject({ holders: [] })
  })

  it('has an unknown outcome if the other store falls silent after its answer', async () => {
    const scene = await joined({}, {})
    const { outcome } = await written(scene, '', { timeoutMs: 30_000 })
    scene.cut.add('host2')
    await scene.silence(scene.hosts[1])
    await scene.cluster.finish(scene.hosts[0].store.forget('host2'))
    expect(await scene.outcomeOf(outcome)).toMatchObject({ code: 'ERR_KV_ACKS' })
  })

  it('succeeds if the other store leaves after its answer', async () => {
    const scene = await joined({}, {})
    const { outcome } = await written(scene)
    scene.cut.add('host2')
    void scene.hosts[1].list.leave({ timeoutMs: 1_000 }).catch(() => {})
    expect(await scene.outcomeOf(outcome)).toMatchObject({ holders: [] })
  })

  it.for([80_000, 200_000])(
    'succeeds if the other store has no room for %i bytes',
    async (bytes) => {
      const scene = await joined({}, { maxBytes: 65_536 })
      const { outcome } = await written(scene, 'x'.repeat(bytes))
      expect(await scene.outcomeOf(outcome)).toMatchObject({ holders: [] })
    },
  )

  it('waits for a third store if one has no room', async () => {
    const scene = await joined({}, { maxBytes: 65_536 }, {})
    const { outcome } = await written(scene, 'x'.repeat(80_000))
    scene.cut.add('host3')
    expect(await scene.outcomeOf(outcome)).toMatchObject({ code: 'ERR_KV_ACKS' })
  })

  it('succeeds if the disk of the other store fails', async () => {
    const options = disks(2)
    const scene = await joined(...options)
    vi.spyOn(options[1].storage, 'write').mockRejectedValue(new Error('No space left on device.'))
    expect(await scene.tryWrite(scene.hosts[0])).toMatchObject({ holders: [] })
  })

  it('is no success if its process was paused beyond the timeout', async () => {
    const scene = await joined({}, {})
    const { outcome } = await written(scene)
    const { clock } = scene.hosts[0].store.driver.runtime
    const now = clock.now.bind(clock)
    const paused = vi.spyOn(clock, 'now').mockImplementation(() => now() + 2_000)
    const error = await scene.outcomeOf(outcome)
    paused.mockRestore()
    expect(error).toMatchObject({ code: 'ERR_KV_ACKS', data: { holders: ['host2'] } })
  })

  it('gets its confirmation if its store is closed while it waits', async () => {
    const scene = await joined({}, {})
    const { outcome } = await written(scene)
    await scene.cluster.finish(scene.hosts[0].store.close())
    expect(await outcome).toMatchObject({ holders: ['host2'] })
  })
})
