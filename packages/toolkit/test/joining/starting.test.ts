// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { anHour, codesOf, deploy } from '../leases/support.ts'

describe('a process whose service mesh sidecar starts late', () => {
  async function start(options = {}) {
    const { world, all } = await deploy(2)
    await all[0].cluster.map('m').set('key', 1)
    expect(await all[0].cluster.claim('nightly', anHour)).toBe(true)
    // A pod that starts sooner learns of a member over UDP, and warns about its link port instead.
    await world.advance(5_000)
    const pod = world.start(options)
    const machines = [...all, pod].map(({ machine }) => machine)
    const refuse = (what) => machines.map((machine) => (machine.rejects = what))
    refuse('streams')
    await world.during(pod.started)
    return { world, pod, refuse }
  }

  it('stays in the status "joining" until it has copied the replicated maps, and does not win a claim that is already taken', async () => {
    const { world, pod, refuse } = await start()
    const claiming = pod.cluster.claim('nightly', { ...anHour, timeoutMs: 30_000 })
    await world.advance(10_000)
    expect(pod.cluster.health().status).toBe('joining')
    expect(pod.warnings[0]).toContain('answers on UDP')
    refuse(undefined)
    await pod.cluster.ready({ members: 3 })
    expect([pod.cluster.map('m').get('key'), await claiming]).toEqual([1, false])
  })

  it('keeps trying to join when all its UDP packets are lost during one round of discovery', async () => {
    const { world, pod } = await start()
    pod.machine.sendPacket = () => undefined
    await world.advance(1_800)
    expect(pod.cluster.health().status).toBe('joining')
  })

  it('does not win a claim that is already taken, even after bootstrapTimeoutMs', async () => {
    const { world, pod } = await start({ bootstrapTimeoutMs: 5_000 })
    await world.advance(10_000)
    expect(codesOf(pod)).toContain('bootstrap-timeout')
    expect(await pod.cluster.claim('nightly', anHour)).toBe(false)
  })
})

describe('the first process of a cluster, whose join list names a host on which no process runs yet,', () => {
  async function start() {
    const { world } = await deploy(0)
    const other = await world.join({ join: [] })
    other.crash()
    const join = [`${other.machine.host}:7946`, '10.0.0.2:7946']
    return { world, other, join }
  }

  it('is ready within a second', async () => {
    const { world, join } = await start()
    const since = world.now
    const first = await world.join({ join })
    expect([first.cluster.health().ready, first.warnings]).toEqual([true, []])
    expect(world.now - since).toBeLessThan(1_000)
  })

  it('warns about a possible service mesh sidecar if that host accepts connections and then closes them', async () => {
    const { world, join } = await start()
    const proxy = await world.join({ join: [] }, { host: '10.0.0.1' })
    const accepted = (socket) => socket.close()
    proxy.machine.listeners.clear()
    proxy.machine.listen(7946, { reader: proxy.runtime.clock, packet: () => undefined, accepted })
    const first = await world.join({ join }, { host: '10.0.0.2' })
    expect(first.warnings).toEqual([expect.stringContaining('mesh sidecar')])
  })
})

describe('publish() in a process that has just started', () => {
  async function start(count) {
    const { world, all } = await deploy(count)
    const heard = []
    all[0].cluster.topic('doc').subscribe((text) => heard.push(text))
    await world.advance(1_000)
    return { world, all, heard }
  }

  it.each([1, 2])(
    'counts a subscriber whose event loop is blocked as a receiver, and warns that the count may be too high (%i peers)',
    async (count) => {
      const { world, all, heard } = await start(count)
      all[0].block(12_000)
      const { cluster, warnings } = await world.join()
      const since = world.now
      expect(await cluster.topic('doc').publish('who?')).toEqual({ receivers: 1 })
      expect(world.now - since).toBeLessThan(1_100)
      expect(warnings).toContainEqual(expect.stringContaining('may be too high'))
      await world.advance(15_000)
      expect(heard).toEqual(['who?'])
      const counts = await Promise.all(
        ['doc', 'other'].map((name) => cluster.topic(name).publish(1)),
      )
      expect(counts).toEqual([{ receivers: 1 }, { receivers: 0 }])
    },
  )

  it('leaves a process out of the receiver count if that process refuses connections', async () => {
    const { world, all } = await start(1)
    all[0].machine.listeners.delete(8946)
    all[0].machine.filteredOutboundPorts.add(8946)
    const { cluster } = await world.join()
    expect(await cluster.topic('doc').publish('who?')).toEqual({ receivers: 0 })
  })
})

it('ask({ any: true }) waits while the process is joining, and its timeout error says so', async () => {
  const { world, all } = await deploy(1)
  all[0].cluster.handle('echo', (value) => value)
  all[0].block(9_000)
  const { cluster } = await world.join()
  const ask = (name, options) =>
    cluster.ask({ any: true }, name, 1, options).catch((error) => error)
  const results = await Promise.all([
    ask('echo', { timeoutMs: 1_000 }),
    ask('echo', { signal: AbortSignal.abort() }),
    ask('echo', { timeoutMs: 20_000 }),
    ask('other', { timeoutMs: 20_000 }),
  ])
  expect(results).toMatchObject([
    { code: 'ERR_NO_HANDLER', message: expect.stringContaining('still joining') },
    { code: 'ERR_ABORTED' },
    1,
    { code: 'ERR_NO_HANDLER', message: expect.not.stringContaining('still joining') },
  ])
})
