// The records of revalidated tags. `test/next/run.mjs` has Next.js itself.
import { describe, expect, it, onTestFinished } from 'vitest'
import { EVERYTHING } from '../../src/adapters/next/everything.ts'
import { ReplacedEntries } from '../../src/adapters/next/replaced-entries.ts'
import { TagLog } from '../../src/adapters/next/tag-log.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { Deployment } from '../../src/testing/deployment.ts'

/** With this heap, the cluster keeps 128 records. */
const HEAP_BYTES = 2 ** 22
const tags = (prefix, count) => Array.from({ length: count }, (_, index) => `${prefix} ${index}`)

async function start(count) {
  const world = new Deployment()
  onTestFinished(() => world[Symbol.asyncDispose]())
  const join = async () => {
    const process = await world.join({}, { heapBytes: HEAP_BYTES })
    const applied: string[] = []
    const log = new TagLog(process.cluster, async (each) => void applied.push(...each))
    await log.start()
    const revalidate = async (all) => {
      for (const tag of all) await world.during(log.add([tag], undefined))
      await world.advance(100)
    }
    return { process, applied, log, revalidate, map: internalsOf(process.cluster).map('next') }
  }
  const all = []
  while (all.length < count) all.push(await join())
  return { world, join, all }
}

it('when many Next.js cache tags are revalidated, a running process receives each tag individually, and the shared tag log stays bounded', {
  tags: 'slow',
}, async () => {
  const { all, join } = await start(2)
  const [one, other] = all
  await one.revalidate(tags('order', 300))
  expect(other.applied).toEqual(tags('order', 300))
  expect(other.process.cluster.stats().maps).toMatchObject({ keys: 32, tombstones: 0, bytes: 0 })
  expect((await join()).applied).toEqual([EVERYTHING])
})

it('a new Next.js process revalidates exactly the tags that were revalidated before it started', async () => {
  const { all, join } = await start(1)
  await all[0].revalidate(['price', 'stock', 'price'])
  expect((await join()).applied.toSorted()).toEqual(['price', 'stock'])
})

it.each([
  [5, tags('order', 5)],
  [50, [EVERYTHING]],
])(
  'a Next.js process catches up on %i tags that it missed during a partition',
  { tags: 'slow' },
  async (count, expected) => {
    const { world, all } = await start(2)
    const [one, other] = all
    const heal = world.partition([one.process], [other.process])
    await Promise.all(
      tags('order', count).map((tag) => world.during(one.log.add([tag], undefined))),
    )
    await world.advance(60_000)
    await other.revalidate(['price'])
    heal()
    await world.advance(120_000)
    expect(other.applied).toEqual(expect.arrayContaining(expected))
    expect([one.applied, other.applied.includes(EVERYTHING)]).toEqual([['price'], count > 5])
  },
)

it('Next.js processes revalidate all tags when the shared tag log is full and drops the records of exited processes', {
  tags: 'slow',
}, async () => {
  const { world, all, join } = await start(1)
  for (let deploy = 0; deploy < 6; deploy++) {
    const visitor = await join()
    await visitor.revalidate(tags(`deploy ${deploy}`, 30))
    await world.during(visitor.process.cluster.leave())
    expect(all[0].map.size).toBeLessThanOrEqual(128)
  }
  expect(all[0].applied.filter((tag) => tag === EVERYTHING)).toHaveLength(1)
  expect((await join()).applied).toContain(EVERYTHING)
})

it("a Next.js process revalidates all tags when another process's record is deleted from the shared tag log", async () => {
  const { world, all } = await start(2)
  const [one, other] = all
  await one.revalidate(['price'])
  await world.during(other.map.delete([...other.map][0][0]))
  await world.advance(100)
  expect(other.applied).toEqual(['price', EVERYTHING])
})

describe('an entry that Next.js stores', () => {
  const fs = { readFileSync: () => '{"preview":{"previewModeId":"secret"}}' }
  const request = (secret) => ({ fs, _requestHeaders: { 'x-prerender-revalidate': secret } })
  const tagOf = (key, secret = 'secret') => new ReplacedEntries().stored(key, request(secret))
  const page = { lastModified: 1, value: { kind: 'PAGES' } }

  it('is announced only if the request has the secret of res.revalidate()', () => {
    expect(tagOf('/tea', 'wrong')).toBeUndefined()
    expect(new ReplacedEntries().stored('/tea', { _requestHeaders: {} })).toBeUndefined()
  })

  it('is outdated in another process until that process has stored it too', () => {
    const other = new ReplacedEntries()
    expect(other.receive(['price', tagOf('/tea')])).toEqual(['price'])
    expect(other.check('/tea', page)).toEqual({ ...page, lastModified: -1 })
    expect(other.check('/tea', { lastModified: 1, value: { kind: 'FETCH' } })).toBeNull()
    expect(other.check('/coffee', page)).toBe(page)
    other.stored('/tea', {})
    expect(other.check('/tea', page)).toBe(page)
  })

  it('is outdated by missed tags only if the application calls res.revalidate()', async () => {
    const [unused, sender, late] = Array.from({ length: 3 }, () => new ReplacedEntries())
    const { all, join } = await start(1)
    await all[0].revalidate([...tags('order', 70), sender.stored('/tea', request('secret'))])
    expect(late.receive((await join()).applied)).toEqual([EVERYTHING])
    for (const each of [unused, sender]) each.receive([EVERYTHING])
    const times = [unused, sender, late].map((each) => each.check('/coffee', page).lastModified)
    expect(times).toEqual([1, -1, -1])
  })

  it('outdates all older entries of a process that has no room for its key', () => {
    const other = new ReplacedEntries()
    other.receive([tagOf('/tea'), tagOf('x'.repeat(2 ** 20))])
    expect(other.check('/coffee', page).lastModified).toBe(-1)
    const newer = { ...page, lastModified: Number.MAX_SAFE_INTEGER }
    expect(other.check('/tea', newer)).toBe(newer)
  })
})
