import { describe, expect, it } from 'vitest'
import type { Coordinator } from '../../src/index.ts'
import type { VirtualCoordinator } from '../../src/testing/virtual-coordinator.ts'
import { codesOf, deploy, Runs, winners } from './support.ts'

/** A store in use, and a way to make stores that have its record but none of its later writes. */
async function inUse() {
  const { world } = await deploy(0)
  const original = world.coordinator()
  const record = { id: 'shop', location: 'the database', isEstablished: true }
  const copy = () => {
    const made = world.coordinator()
    made.records.set('test', record)
    return made
  }
  original.records.set('test', record)
  return { world, original, copy }
}

/** A name that leads to one server after another. `afterClaim` can move it between two calls. */
function nameOf(first: VirtualCoordinator) {
  const name = { server: first, id: 'first', afterClaim: () => {} }
  const connect: Coordinator['connect'] = async (context) => {
    const connection = await first.connect(context)
    const claim: typeof connection.leases.claim = async (request, signal) => {
      const isWon = await (await name.server.connect(context)).leases.claim(request, signal)
      name.afterClaim()
      return isWon
    }
    const registry = { ...connection.registry, serverId: () => name.id }
    return { ...connection, registry, leases: { ...connection.leases, claim } }
  }
  return Object.assign(name, { coordinator: { name: 'the name', connect } })
}

describe('a restored copy of the coordinator database', () => {
  it('grants no claims or locks while other processes use the original database, and starts granting them once those processes have left', {
    tags: 'slow',
  }, async () => {
    const { world, original, copy } = await inUse()
    const runs = new Runs()
    const old = await world.join({ coordinator: original })
    runs.add(old)
    const restored = copy()
    const join = [old.machine.host]
    const first = await world.join({ coordinator: restored, join })
    runs.add(first)
    expect(await winners([old, first], 'at once')).toBe(1)
    const second = await world.join({ coordinator: restored, join })
    runs.add(second)
    await world.advance(60_000)
    const all = [old, first, second]
    expect([await winners(all, 'later'), runs.running]).toEqual([1, [old.name]])
    for (const each of all) {
      expect(codesOf(each)).toEqual(['coordinator-differs'])
      expect(each.warnings[0]).toContain("do not see each other's writes")
    }
    await old.stop()
    await world.advance(15_000)
    expect([...codesOf(first), ...codesOf(second), await winners([second], 'moved')]).toEqual([1])
    expect([runs.running.length, runs.overlaps]).toEqual([1, 0])
  })

  it('does not let a claim be won twice when the processes are split between two copies and none uses the original database any more', async () => {
    const { world, original, copy } = await inUse()
    const old = await world.join({ coordinator: original })
    const join = [old.machine.host]
    const both = [await world.join({ coordinator: copy(), join })]
    both.push(await world.join({ coordinator: copy(), join }))
    await old.stop()
    await world.advance(2_000)
    expect(await winners(both, 'report')).toBe(1)
  })

  it('is detected when some processes use the copy, others use the original, and all of them start together', async () => {
    const { world, original, copy } = await inUse()
    const stores = [original, copy()]
    const all = [0, 1, 0, 1].map((index) => world.start({ coordinator: stores[index] }))
    await world.during(Promise.all(all.map(({ started }) => started)))
    await world.advance(2_000)
    expect(await winners(all, 'report')).toBe(1)
  })

  it('is detected when a running process is redirected to it, and is no longer reported once that process uses the original again', async () => {
    const { world, original, copy } = await inUse()
    const name = nameOf(original)
    const both = [await world.join({ coordinator: original })]
    both.push(await world.join({ coordinator: name.coordinator }))
    await world.advance(1_000)
    name.server = copy()
    await world.advance(21_000)
    expect([await winners(both, 'a'), codesOf(both[1])]).toEqual([1, ['coordinator-differs']])
    name.server = original
    await world.advance(6_000)
    expect([await winners([both[1]], 'b'), ...both.flatMap(codesOf)]).toEqual([1])
  })

  it.each([0, 1])(
    'is detected at once when process %i fails over to it, and that process stops winning claims',
    { tags: 'slow' },
    async (moving) => {
      const { world, original, copy } = await inUse()
      const names = [nameOf(original), nameOf(original)]
      const both = [await world.join({ coordinator: names[0].coordinator })]
      both.push(await world.join({ coordinator: names[1].coordinator }))
      expect(await winners(both, 'before')).toBe(1)
      const moved = { server: copy(), id: 'second' }
      Object.assign(names[moving], moved)
      const [mover, stayer] = [both[moving], both[1 - moving]]
      expect([await winners([mover], 'a'), await winners([stayer], 'a')]).toEqual([0, 1])
      await world.advance(60_000)
      expect([await winners([mover], 'b'), await winners([stayer], 'b')]).toEqual([0, 1])
      Object.assign(names[1 - moving], moved)
      await world.advance(7_000)
      expect([await winners([mover], 'c'), ...both.flatMap(codesOf)]).toEqual([1])
    },
  )

  it('delays a claim, with a warning, until the remaining processes have checked that they all use this copy', {
    tags: 'slow',
  }, async () => {
    const { world, original, copy } = await inUse()
    const old = await world.join({ coordinator: original })
    const options = { coordinator: copy(), join: [old.machine.host] }
    const [first, second] = [await world.join(options), await world.join(options)]
    await world.advance(30_000)
    first.runtime.pause(4_000)
    await old.stop()
    await world.advance(300)
    expect(await winners([second], 'report', { ttlMs: 1_000, timeoutMs: 500 })).toBe(0)
    expect(second.warnings.at(-1)).toContain('waits to learn whether the others use it too')
  })

  it('is detected even if the oldest process cannot reach the original', async () => {
    const { world, original, copy } = await inUse()
    const oldest = await world.join({ coordinator: original })
    const web = await world.join({ coordinator: original })
    original.cut([oldest.runtime])
    const moved = await world.join({ coordinator: copy(), join: [web.machine.host] })
    expect(await winners([web, moved], 'report')).toBe(1)
  })
})

describe('a coordinator database that all processes share', () => {
  it('is not mistaken for a restored copy when a failover loses the marker claim that the processes write to detect copies', {
    tags: 'slow',
  }, async () => {
    const { world, original, copy } = await inUse()
    const name = nameOf(original)
    const both = [await world.join({ coordinator: name.coordinator })]
    both.push(await world.join({ coordinator: name.coordinator }))
    await world.advance(1_000)
    const standby = copy()
    name.afterClaim = () => (name.server = standby)
    await world.advance(60_000)
    expect([name.server === standby, await winners([both[1]], 'report')]).toEqual([true, 1])
    expect(both.flatMap(({ warnings }) => warnings)).toEqual([])
  })

  it('decides claims without delay after a failover, even if the processes notice the failover at different times', {
    tags: 'slow',
  }, async () => {
    const { world, original } = await inUse()
    const names = [nameOf(original), nameOf(original)]
    const both = [await world.join({ coordinator: names[0].coordinator })]
    both.push(await world.join({ coordinator: names[1].coordinator }))
    for (const [index, name] of names.entries()) {
      const startedAt = world.now
      name.id = 'second'
      expect(await winners([both[index]], `report ${index}`)).toBe(1)
      expect(world.now - startedAt).toBeLessThan(500)
    }
    await world.advance(60_000)
    expect(both.flatMap(({ warnings }) => warnings)).toEqual([])
  })

  it('triggers a warning within a minute after its contents are deleted', async () => {
    const { world, original } = await inUse()
    const web = await world.join({ coordinator: original })
    original.records.clear()
    await world.advance(61_000)
    expect(web.warnings).toEqual([expect.stringContaining('was dropped, emptied or replaced')])
  })

  it('decides the claims of a new process while the oldest process cannot reach it', async () => {
    const { world, original } = await inUse()
    const oldest = await world.join({ coordinator: original })
    original.cut([oldest.runtime])
    const next = await world.join({ coordinator: original })
    const startedAt = world.now
    expect(await winners([next], 'report')).toBe(1)
    expect(world.now - startedAt).toBeLessThan(2_000)
  })
})
