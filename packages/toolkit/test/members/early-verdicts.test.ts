// @module-tag simulation
import { describe, expect, it, vi } from 'vitest'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { anHour, deploy, deployWithCoordinator, Runs, winners } from '../leases/support.ts'

/** Simulates the failure of a proxy for both TCP and UDP. Returns a function that restores it. */
function stopTunnel({ machine }: VirtualProcess) {
  machine.rejects = 'all'
  machine.resetConnections()
  return () => {
    machine.rejects = undefined
  }
}

function eventsOf(all: readonly VirtualProcess[]) {
  const events: string[] = []
  for (const { cluster } of all) {
    for (const type of ['fail', 'leave', 'join'] as const) {
      cluster.on(type, ({ member }) => events.push(`${type} ${member.name}`))
    }
  }
  return events
}

describe('when a process crashes', () => {
  it.each([2, 3, 5])(
    'the member list, key ownership and presence are updated at once (%i processes)',
    async (size) => {
      const { world, all } = await deploy(size)
      const [victim, ...others] = all
      const [{ cluster }] = others
      for (const each of all) each.cluster.handle('name', () => each.name)
      victim.cluster.presence('room').track('ann', {})
      const room = cluster.presence('room', { graceMs: 500 })
      await world.advance(1_000)
      const keys = Array.from({ length: 100 }, (_, index) => `${index}`)
      const owner = keys.find((key) => cluster.owner(key)?.name === victim.name)
      const events = eventsOf(others)
      expect(room.list()).toHaveLength(1)
      victim.crash()
      await world.advance(250)
      expect(events).toEqual(others.map(() => `fail ${victim.name}`))
      const askedAt = world.now
      expect(await cluster.ask({ owner }, 'name')).not.toBe(victim.name)
      expect(world.now - askedAt).toBeLessThan(50)
      await world.advance(700)
      expect(room.list()).toEqual([])
    },
  )

  it('a claim is decided at once', async () => {
    const { world, all } = await deploy(2)
    await winners(all, 'first')
    all[0].crash()
    const crashedAt = world.now
    expect(await all[1].cluster.claim('second', anHour)).toBe(true)
    expect(world.now - crashedAt).toBeLessThan(100)
  })

  it("a claim is decided while a new process takes the crashed process's name", async () => {
    const { world, all } = await deploy(2)
    const [{ name, machine }, survivor] = all
    await winners(all, 'first')
    all[0].crash()
    const crashedAt = world.now
    await world.advance(500)
    world.start({ name }, { host: machine.host })
    expect(await survivor.cluster.claim('second', anHour)).toBe(true)
    expect(world.now - crashedAt).toBeLessThan(3_000)
  })
})

describe('a false failure report', () => {
  it.each([
    [2, 0],
    [2, 1],
    [3, 0],
    [5, 0],
  ])(
    'does not make any job or singleton run twice (%i processes, network tunnel to process %i down for 4.9 s)',
    async (size, index) => {
      const { world, all } = await deploy(size)
      const runs = new Runs()
      for (const each of all) runs.add(each)
      await world.advance(1_000)
      const events = eventsOf(all)
      const restart = stopTunnel(all[index])
      const jobs = []
      for (let tick = 0; tick < 14; tick++) {
        jobs.push(winners(all, `job ${tick}`))
        await world.advance(350)
      }
      expect(events).toContain(`fail ${all[index].name}`)
      restart()
      await world.advance(1_000)
      for (const { cluster } of all) {
        expect(cluster.members.map(({ name }) => name)).toContain(all[index].name)
      }
      // The cut-off process has suspected its peers meanwhile, and may declare one failed just before
      // the refutation arrives.
      await world.advance(1_000)
      for (const { cluster } of all) expect(cluster.members).toHaveLength(size)
      await world.advance(14_000)
      expect(await Promise.all(jobs)).toEqual(jobs.map(() => 1))
      expect([runs.overlaps, runs.running.length]).toEqual([0, 1])
    },
  )

  it('reaches only a process whose own tunnel restarts, and makes no job run twice', async () => {
    const { world, all } = await deploy(3)
    const [cutOff, ...others] = all
    const runs = new Runs()
    for (const each of all) runs.add(each)
    await winners(all, 'first')
    await world.advance(1_000)
    const [itsEvents, theirEvents] = [eventsOf([cutOff]), eventsOf(others)]
    // The tunnel refuses the process's own connections, and leaves those of the others unanswered.
    for (const { machine } of others) {
      const establish = machine.establish.bind(machine)
      vi.spyOn(machine, 'establish').mockImplementation((request, to) =>
        to.rejects ? 'timeout' : establish(request, to),
      )
    }
    const restart = stopTunnel(cutOff)
    const jobs = []
    for (let tick = 0; tick < 8; tick++) {
      jobs.push(winners(all, `job ${tick}`))
      await world.advance(250)
    }
    expect(itsEvents.toSorted()).toEqual(others.map(({ name }) => `fail ${name}`).sort())
    restart()
    await world.advance(1_000)
    expect(cutOff.cluster.members).toHaveLength(3)
    await world.advance(15_000)
    expect(theirEvents).toEqual([])
    expect(await Promise.all(jobs)).toEqual(jobs.map(() => 1))
    expect([runs.overlaps, runs.running.length]).toEqual([0, 1])
  })

  it('is not confirmed merely because time passes while the observing process is paused', async () => {
    const { world, all } = await deploy(2)
    await winners(all, 'first')
    const confirmed = vi.fn()
    all[1].node.membership.staysFailed.add(confirmed)
    const restart = stopTunnel(all[0])
    await world.advance(1_000)
    all[1].pause(4_000)
    await world.advance(7_000)
    expect(confirmed).not.toHaveBeenCalled()
    restart()
  })

  it('does not abort a singleton, although the cluster seems to be below `minimum`', async () => {
    const { world, all } = await deploy(2, { minimum: 2 })
    const runs = new Runs()
    for (const each of all) runs.add(each)
    await world.advance(1_000)
    const restart = stopTunnel(all[0])
    await world.advance(1_000)
    restart()
    await world.advance(10_000)
    expect([runs.started.length, runs.running.length]).toEqual([1, 1])
  })

  it('does not let a map write be confirmed, or a lock be released, before the wrongly reported peer has received the writes', async () => {
    const { world, all } = await deploy(2)
    const [one, other] = all.map(({ cluster }) => cluster)
    const restart = stopTunnel(all[1])
    await world.advance(300)
    world.after(300, restart)
    expect(one.members).toHaveLength(1)
    await one.map('m').set('a', 1, { acks: 1 })
    expect(other.map('m').get('a')).toBe(1)
    await world.advance(15_000)
    await one.lock('l', async () => {
      world.after(900, stopTunnel(all[1]))
      await world.advance(300)
      expect(one.members).toHaveLength(1)
      await one.map('m').set('a', 2, { acks: 0 })
    })
    expect(await other.lock('l', () => other.map('m').get('a'))).toBe(2)
  })

  it('does not make a leaving process believe that it is the last one', async () => {
    const { world, all } = await deploy(2)
    world.after(1_000, stopTunnel(all[1]))
    await world.advance(300)
    await all[0].cluster.map('m').set('a', 1, { acks: 0 })
    await all[0].stop()
    expect(all[1].cluster.map('m').get('a')).toBe(1)
  })
})

describe('an unconfirmed failure report about a process whose link is still open', () => {
  /**
   * Stops the gossip proxy of `accused`, and resolves when `witness` has received a provisional
   * failure for it.
   */
  async function accuse(world, accused: VirtualProcess, witness: VirtualProcess, forMs = 500) {
    const receive = vi.spyOn(witness.node.membership, 'receive')
    const restart = accused.stopGossipProxy()
    await world.advance(forMs)
    expect(receive).toHaveBeenCalledWith(
      expect.objectContaining({ name: accused.name, isProvisional: true }),
    )
    return restart
  }

  it.each([2, 3])(
    'is ignored, so no map write or rate limit count is lost (%i processes)',
    async (size) => {
      const { world, all } = await deployWithCoordinator(size)
      const events = eventsOf(all)
      const take = async ({ cluster }: VirtualProcess) => {
        const limiter = cluster.limiter('logins', { limit: 1, windowMs: 600_000 })
        const takes = await Promise.all(
          Array.from({ length: 20 }, (_, key) => limiter.take(`${key}`)),
        )
        return takes.filter(({ allowed }) => allowed).length
      }
      const add = ({ cluster }: VirtualProcess) =>
        cluster.lock('stock', async () => {
          const count = (cluster.map<number>('m').get('n') ?? 0) + 1
          await cluster.map('m').set('n', count, { acks: 0 })
          return count
        })
      expect(await take(all[1])).toBe(20)
      const restart = await accuse(world, all[0], all[1])
      expect([await add(all[1]), await add(all[0]), await add(all[1])]).toEqual([1, 2, 3])
      expect(await take(all[1])).toBe(0)
      await world.advance(2_500)
      restart()
      await world.advance(10_000)
      expect(events).toEqual([])
    },
  )

  it('is ignored while that process is blocked', async () => {
    const { world, all } = await deploy(3)
    const events = eventsOf(all)
    all[0].block(3_000)
    world.after(3_000, await accuse(world, all[0], all[1]))
    await world.advance(10_000)
    expect(events).toEqual([])
  })

  it('takes effect as soon as the link closes', async () => {
    const { world, all } = await deploy(3)
    const events = eventsOf(all.slice(1))
    await accuse(world, all[0], all[1])
    all[0].crash()
    await world.advance(10)
    expect(events).toEqual([`fail ${all[0].name}`, `fail ${all[0].name}`])
    expect(all[1].node.view.provisional.staying).toEqual([all[0].name])
  })

  it('takes effect only once it is confirmed, if the link goes silent without closing', async () => {
    const { world, all } = await deploy(2)
    const events = eventsOf([all[1]])
    // Given more time, the accused process could refute the failure over a connection that it opens
    // itself.
    await accuse(world, all[0], all[1], 160)
    all[0].powerOff()
    await world.advance(5_000)
    expect(events).toEqual([])
    await world.advance(1_800)
    expect(events).toEqual([`fail ${all[0].name}`])
    expect(all[1].node.membership.receive).toHaveBeenCalledWith({
      type: 'stays-failed',
      name: all[0].name,
    })
  })
})

describe('no failure is reported', () => {
  it.each<[string, (process: VirtualProcess) => unknown]>([
    [
      'when a firewall rejects all traffic to a process',
      ({ machine }) => (machine.rejects = 'all'),
    ],
    [
      'while a TCP proxy is down and the application is blocked',
      (process) => {
        process.block(3_000)
        process.machine.rejects = 'streams'
        process.machine.resetConnections()
      },
    ],
    [
      'when the connections of a paused process are reset',
      (process) => {
        process.pause(3_000)
        process.machine.resetConnections()
      },
    ],
    ['for a process that leaves gracefully', (process) => process.stop()],
  ])('%s', async (_name, trouble) => {
    const { world, all } = await deploy(3)
    const events = eventsOf(all)
    await trouble(all[0])
    await world.advance(3_000)
    expect(events.filter((each) => each.startsWith('fail'))).toEqual([])
  })
})
