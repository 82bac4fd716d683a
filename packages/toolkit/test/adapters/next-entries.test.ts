// @module-tag slow
// The entries that `res.revalidate()` replaces, in the orders of events that real servers cannot be
// made to repeat. `test/next/like-one-server.mjs` compares the common ones with Next.js itself.
import { serialize } from 'node:v8'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { EVERYTHING } from '../../src/adapters/next/everything.ts'
import { pathOf, setLifetime, staleEntry } from '../../src/adapters/next/lifetimes.ts'
import { ReplacedEntries } from '../../src/adapters/next/replaced-entries.ts'
import { TagLog } from '../../src/adapters/next/tag-log.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { anything } from '../../src/common/shapes.ts'
import { Deployment } from '../../src/testing/deployment.ts'

const PREVIEW = { previewModeId: 'secret' }
const MANIFEST = { notFoundRoutes: ['/draft'] }
/** The files of Next.js 16.5, without the manifest's deprecated `preview`. */
const FILES = { 'prerender-manifest.json': MANIFEST, 'server/preview-props.json': PREVIEW }
const page = (html) => ({ kind: 'PAGES', html })
const tagged = (html) => ({ kind: 'APP_PAGE', html, headers: { 'x-next-cache-tags': 'price' } })
const data = (html) => ({ kind: 'FETCH', html })

async function start() {
  const world = new Deployment()
  onTestFinished(() => world[Symbol.asyncDispose]())
  const join = async (build = 'first', manifests = FILES) => {
    // With this heap, the cluster keeps 128 records, and a process keeps 128 KiB of copies.
    const process = await world.join({}, { heapBytes: 2 ** 22 })
    const { node } = internalsOf(process.cluster)
    const readFileSync = (path) => {
      const name = path.replace('/../', '')
      if (!name.includes('pre')) return build
      if (name in manifests) return JSON.stringify(manifests[name])
      throw new Error(`ENOENT: ${name}`)
    }
    const fs = build === 'none' ? undefined : { readFileSync }
    const cache = new Map<string, object>([
      ['/tea', { value: page('built'), lastModified: 1 }],
      ['/coffee', { value: page('built'), lastModified: 1 }],
      ['price', { value: data('built'), lastModified: 1 }],
    ])
    const set = async (key, value) => {
      cache.set(key, { value, lastModified: node.clock.wallNow() })
    }
    const entries = new ReplacedEntries(node, { context: () => ({ fs }), set }, (tag, at) =>
      log.add([tag], undefined, at),
    )
    const log = new TagLog(process.cluster, async (tags, _, at) => void entries.receive(tags, at))
    await log.start()

    /** Reads an entry as Next.js does, before a render that `finish` ends. */
    const begin = async (key, secret?) => {
      const context = { _requestHeaders: { 'x-prerender-revalidate': secret } }
      const visit = { context, reads: new Map() }
      const entry = await world.during(entries.get(visit, key, async () => cache.get(key)))
      const finish = async (value, options = {}, whileStoring?) => {
        const store = async () => {
          await set(key, value)
          await whileStoring?.()
        }
        await world.during(entries.set(visit, key, { value, options }, store))
        await world.advance(100)
      }
      return { entry, finish, fail: () => finish(entry.value) }
    }
    const revalidate = async (key, value) => await (await begin(key, 'secret')).finish(value)
    const shows = async (key) => {
      const { entry } = await begin(key)
      if (!entry) return 'nothing'
      return `${entry.lastModified === -1 ? 'stale ' : ''}${entry.value?.html ?? 404}`
    }
    const revalidateTags = async (...tags) => {
      for (const tag of tags) await world.during(log.add([tag], undefined))
      await world.advance(100)
    }
    return { process, node, cache, entries, begin, revalidate, revalidateTags, shows }
  }
  return { world, join, one: await join(), two: await join() }
}

/** Provides the table of lifetimes that newer releases of Next.js share. */
function shareLifetimes() {
  const cacheControls = new Map()
  vi.stubGlobal('require', () => ({ SharedCacheControls: { cacheControls } }))
  onTestFinished(() => void vi.unstubAllGlobals())
  return cacheControls
}

describe('a page that res.revalidate() has rendered', () => {
  it('is stored at another process before any visit', async () => {
    const { one, two } = await start()
    await one.revalidate('/tea', page('new'))
    expect(two.cache.get('/tea').value).toEqual(page('new'))
  })

  it('has its props at another process as JSON has them', async () => {
    const { one, two } = await start()
    await one.revalidate('/tea', { ...page('new'), pageData: { price: { toJSON: () => '1.50' } } })
    expect(two.cache.get('/tea').value.pageData).toEqual({ price: '1.50' })
  })

  it.each([
    [page, { revalidate: 10 }, 'stale new'],
    [page, { cacheControl: { revalidate: 10 } }, 'stale new'],
    [page, { revalidate: false }, 'new'],
    [data, { revalidate: 10 }, 'new'],
  ])('keeps its lifetime if Next.js has no table for it (%#)', async (of, options, shown) => {
    const { world, one, two } = await start()
    await (await one.begin('/tea', 'secret')).finish(of('new'), options)
    await world.advance(9_000)
    expect(await two.shows('/tea')).toBe('new')
    await world.advance(1_000)
    expect(await two.shows('/tea')).toBe(shown)
    await (await two.begin('/tea')).finish(of('own'))
    expect(await two.shows('/tea')).toBe('own')
  })

  it("leaves its expiry to Next.js's table of lifetimes, if there is one", async () => {
    const table = shareLifetimes()
    const { world, one, two } = await start()
    const cacheControl = { revalidate: 10 }
    await (await one.begin('/tea', 'secret')).finish(page('new'), { cacheControl })
    await world.advance(11_000)
    await two.begin('/tea')
    expect(table.get('/tea')).toEqual(cacheControl)
  })

  it("adds its fetched data to no table of pages' lifetimes", async () => {
    const table = shareLifetimes()
    const { one } = await start()
    await one.revalidate('price', data('new'))
    expect([...table]).toEqual([])
  })

  it('causes no error in the log if no process has a copy', async () => {
    const { two } = await start()
    const log = vi.spyOn(console, 'error').mockImplementation(() => {})
    onTestFinished(() => log.mockRestore())
    two.entries.receive(['\0key:/tea'], 1)
    await two.shows('/tea')
    expect(log).not.toHaveBeenCalled()
  })

  it('causes no malformed request from a process without a build', async () => {
    const { join, one } = await start()
    await join('none')
    const count = vi.spyOn(one.node, 'countMalformed')
    await one.revalidate('/tea', page('new'))
    expect(count).not.toHaveBeenCalled()
  })

  it('is replaced by a write that follows no read', async () => {
    const { one, two } = await start()
    await one.revalidate('/tea', page('new'))
    const store = vi.fn()
    const visit = { context: {}, reads: new Map() }
    await two.entries.set(visit, '/tea', { value: page('own'), options: {} }, store)
    expect(store).toHaveBeenCalledOnce()
  })

  it.each([
    ['an older render', -1],
    ['the same render', 0],
  ])('stays fresh after late news that %s may have failed', async (_, offsetMs) => {
    const { one, two } = await start()
    await one.revalidate('/tea', page('new'))
    const [[, { at }]] = internalsOf(one.process.cluster).map('next')
    two.entries.receive(['\0stale:/tea'], at + offsetMs)
    expect(await two.shows('/tea')).toBe('new')
  })

  it.each([
    [undefined, 0],
    ['text', 1],
    [new Uint8Array(3), 1],
    [serialize({ value: page('odd'), options: {} }), 1],
  ])('is stale after an answer that is no copy (%#)', async (answer, malformed) => {
    const { one, two } = await start()
    const count = vi.spyOn(two.node, 'countMalformed')
    one.node.requests.handle('hearsay:next:copy', anything, () => answer)
    two.entries.receive(['\0key:/tea'], 1)
    expect(await two.shows('/tea')).toBe('stale built')
    expect(count).toHaveBeenCalledTimes(malformed)
  })

  it('stays in its process if the request lacks the secret', async () => {
    const { one, two } = await start()
    await (await one.begin('/tea', 'wrong')).finish(page('new'))
    expect(await two.shows('/tea')).toBe('built')
  })

  it('is copied by a later process at the first visit, and keeps its age', async () => {
    const { world, join, one } = await start()
    await one.revalidate('/tea', page('new'))
    await world.advance(60_000)
    const late = await join()
    await world.advance(100)
    expect(late.cache.get('/tea').value).toEqual(page('built'))
    expect((await late.begin('/tea')).entry).toEqual(one.cache.get('/tea'))
  })

  it('has its own age again after a render at the process that copied it', async () => {
    const { world, one, two } = await start()
    await one.revalidate('/tea', page('new'))
    await world.advance(60_000)
    await (await two.begin('/tea')).finish(page('newer'))
    expect((await two.begin('/tea')).entry).toEqual(two.cache.get('/tea'))
  })

  it.each([
    ['/tea', page, 'stale built'],
    ['/draft', page, 'stale 404'],
    ['/unbuilt', page, 'nothing'],
    ['price', data, 'nothing'],
  ])('makes %s outdated in another build, until that has rendered it', async (key, of, shown) => {
    const { join, one } = await start()
    const deployed = await join('second')
    await one.revalidate(key, of('new'))
    expect(await deployed.shows(key)).toBe(shown)
    await (await deployed.begin(key)).finish(of('own'))
    expect(await deployed.shows(key)).toBe('own')
  })

  it.each([
    [page, 'new'],
    [tagged, 'stale built'],
    [data, 'stale built'],
  ])('is copied after a revalidated tag only if it has no tags (%#)', async (of, shown) => {
    const { join, one, two } = await start()
    await one.revalidate('/tea', of('new'))
    await two.revalidateTags('price')
    two.entries.tagsChanged()
    expect(await (await join()).shows('/tea')).toBe(shown)
  })

  it.each([
    ['is a page with tags', tagged],
    ['is fetched data', data],
  ])('is not handed out long after a revalidated tag if it %s', async (_, of) => {
    const { world, join, one, two } = await start()
    await one.revalidate('/tea', of('new'))
    for (const each of [one, two]) each.entries.tagsChanged()
    await world.advance(60_000)
    expect(await (await join()).shows('/tea')).toBe('stale built')
  })

  it('is not stored if it has tags, and a tag is revalidated while the copy travels', async () => {
    const { world, join, one } = await start()
    await one.revalidate('/tea', tagged('new'))
    await world.advance(60_000)
    const late = await join()
    const showing = late.shows('/tea')
    late.entries.tagsChanged()
    expect(await showing).toBe('stale built')
  })

  it('is stale at a later process once newer copies have taken its memory', async () => {
    const { join, one } = await start()
    await one.revalidate('/tea', page('t'.repeat(100_000)))
    await one.revalidate('/coffee', page('c'.repeat(100_000)))
    const late = await join()
    expect(await late.shows('/tea')).toBe('stale built')
    expect(await late.shows('/coffee')).toBe('c'.repeat(100_000))
  })

  it('is not copied from a process that has only an older version', async () => {
    const { join, one, two } = await start()
    const deployed = await join('second')
    await one.revalidate('/tea', page('new'))
    await deployed.revalidate('/tea', page('newer'))
    expect(await two.shows('/tea')).toBe('stale new')
  })

  it('is stale if the process that has it does not answer', async () => {
    const { world, join, one, two } = await start()
    await one.revalidate('/tea', page('new'))
    await world.advance(60_000)
    const late = await join()
    world.partition([one.process, two.process], [late.process])
    expect(await late.shows('/tea')).toBe('stale built')
  })
})

describe("a visitor's request", () => {
  it('for a page that its process lacks leaves the page fresh at another process', async () => {
    const { world, one, two } = await start()
    one.cache.delete('/tea')
    await one.begin('/tea')
    await world.advance(100)
    expect(await two.shows('/tea')).toBe('built')
  })

  it('for a page that the build did not find is left to Next.js', async () => {
    const { one } = await start()
    expect(await one.shows('/draft')).toBe('nothing')
  })

  it('to a process without a build does not count as res.revalidate()', async () => {
    const { join, one } = await start()
    const developing = await join('none')
    await (await developing.begin('/tea')).finish(page('own'))
    expect(await one.shows('/tea')).toBe('built')
  })

  it('does not make missed news outdate the Pages Router', async () => {
    const { one } = await start()
    await (await one.begin('/tea')).finish(page('own'))
    one.entries.receive([EVERYTHING])
    expect(await one.shows('/coffee')).toBe('built')
  })
})

describe('a res.revalidate() that finds no entry', () => {
  it("leaves another process's fetched data fresh", async () => {
    const { world, one, two } = await start()
    one.cache.delete('price')
    await one.begin('price', 'secret')
    await world.advance(100)
    expect(await two.shows('price')).toBe('built')
  })

  it('reads a 404 for a page that the build did not find', async () => {
    const { one } = await start()
    expect((await one.begin('/draft', 'secret')).entry).toMatchObject({ value: null })
  })
})

describe('a res.revalidate() that fails', () => {
  it('leaves another process its own page, as stale', async () => {
    const { one, two } = await start()
    await (await two.begin('/tea')).finish(page('timed'))
    await (await one.begin('/tea', 'secret')).fail()
    expect(await two.shows('/tea')).toBe('stale timed')
  })

  it('gives a later process the last good page, as stale', async () => {
    const { join, one } = await start()
    await one.revalidate('/tea', page('new'))
    await (await one.begin('/tea', 'secret')).fail()
    expect(await (await join()).shows('/tea')).toBe('stale new')
  })

  it('is forgotten after one that succeeds', async () => {
    const { join, one, two } = await start()
    await (await one.begin('/tea', 'secret')).fail()
    await two.revalidate('/tea', page('new'))
    expect(await (await join()).shows('/tea')).toBe('new')
  })

  it('reaches another process although its own process has no entry to store', async () => {
    const { world, one, two } = await start()
    one.cache.delete('/tea')
    await one.begin('/tea', 'secret')
    await world.advance(100)
    expect(await two.shows('/tea')).toBe('stale built')
  })
})

describe('the secret of res.revalidate()', () => {
  function watchLog() {
    const log = vi.spyOn(console, 'error').mockImplementation(() => {})
    onTestFinished(() => log.mockRestore())
    return log
  }
  const withPreview = (preview) => ({ 'prerender-manifest.json': { ...MANIFEST, preview } })

  it.each([
    ['preview-props.json', FILES],
    ['the manifest of an older Next.js', withPreview(PREVIEW)],
    ['preview-props.json first', { ...FILES, ...withPreview({ previewModeId: 'unused' }) }],
  ])('is read from %s', async (_, files) => {
    const log = watchLog()
    const { join, one } = await start()
    await (await join('first', files)).revalidate('/tea', page('new'))
    expect(await one.shows('/tea')).toBe('new')
    expect(log).not.toHaveBeenCalled()
  })

  it.each([
    ["cannot read the build's secret", withPreview(undefined)],
    ["cannot read the build's secret", withPreview({ previewModeId: ['secret'] })],
    ["cannot read the build's secret", {}],
    ["did not have this build's secret", withPreview({ previewModeId: 'other' })],
  ])('causes one error in the log if it is unknown: %s (%#)', async (reason, files) => {
    const log = watchLog()
    const { join, one } = await start()
    const alone = await join('first', files)
    expect(await alone.shows('/tea')).toBe('built')
    expect(log).not.toHaveBeenCalled()
    for (const html of ['new', 'newer']) await alone.revalidate('/tea', page(html))
    expect([await alone.shows('/tea'), await one.shows('/tea')]).toEqual(['newer', 'built'])
    expect(log.mock.calls).toEqual([[expect.stringContaining(reason)]])
  })

  it.each([
    ['an error in the log if Next.js passes no headers', {}, 1],
    [
      'no error under next dev',
      { dev: true, _requestHeaders: { 'x-prerender-revalidate': '' } },
      0,
    ],
  ])('causes %s', async (_, context, errors) => {
    const log = watchLog()
    const { one } = await start()
    await one.entries.get({ context, reads: new Map() }, '/tea', async () => one.cache.get('/tea'))
    expect(log).toHaveBeenCalledTimes(errors)
  })
})

describe('overlapping renders of a page', () => {
  it.each([undefined, 'secret'])('keep the later one (first secret: %s)', async (secret) => {
    const { world, one, two } = await start()
    const slow = await one.begin('/tea', secret)
    await world.advance(10)
    await two.revalidate('/tea', page('new'))
    await slow.finish(page('slow'))
    expect([await one.shows('/tea'), await two.shows('/tea')]).toEqual(['new', 'new'])
  })

  it('keep the later one in one process', async () => {
    const { one } = await start()
    const slow = await one.begin('/tea')
    await one.revalidate('/tea', page('new'))
    await slow.finish(page('slow'))
    expect(await one.shows('/tea')).toBe('new')
  })

  it('hand out the later one after its process has left', async () => {
    const { world, join, one, two } = await start()
    const slow = await one.begin('/tea', 'secret')
    await world.advance(10)
    await two.revalidate('/tea', page('new'))
    await slow.finish(page('slow'))
    await world.during(two.process.cluster.leave())
    expect(await (await join()).shows('/tea')).toBe('new')
  })

  it('keep the later one if the copy of the earlier one arrives after it', async () => {
    const { world, one, two } = await start()
    const version = one.node.clock.wallNow()
    const copy = serialize({ value: page('slow'), options: {}, version, storedAt: version })
    one.node.requests.handle('hearsay:next:copy', anything, () => copy)
    await world.advance(10)
    const later = await two.begin('/tea', 'secret')
    two.entries.receive(['\0key:/tea'], version)
    await later.finish(page('new'))
    expect(await two.shows('/tea')).toBe('new')
  })

  it('give the latest one to a process that was cut off meanwhile', async () => {
    const { world, one, two } = await start()
    const heal = world.partition([one.process], [two.process])
    const slow = await one.begin('/tea', 'secret')
    await world.advance(10)
    await two.revalidate('/tea', page('between'))
    await one.revalidate('/tea', page('new'))
    await slow.finish(page('slow'))
    await world.advance(60_000)
    heal()
    await world.advance(120_000)
    expect(await two.shows('/tea')).toBe('new')
  })

  it('leave the page stale if the later one has failed', async () => {
    const { world, one, two } = await start()
    const slow = await one.begin('/tea', 'secret')
    await world.advance(10)
    await (await two.begin('/tea', 'secret')).fail()
    await slow.finish(page('slow'))
    expect([await one.shows('/tea'), await two.shows('/tea')]).toEqual(['stale slow', 'stale slow'])
  })

  it('leave the page stale if the render began before news that has no copy', async () => {
    const { join, one } = await start()
    const deployed = await join('second')
    const slow = await deployed.begin('/tea')
    await one.revalidate('/tea', page('new'))
    await slow.finish(page('slow'))
    expect(await deployed.shows('/tea')).toBe('stale built')
  })

  it("share a visitor's render that Next.js uses for res.revalidate()", async () => {
    const { one, two } = await start()
    const visitor = await one.begin('/tea')
    await one.begin('/tea', 'secret')
    await visitor.finish(page('new'))
    await (await one.begin('/tea')).finish(page('timed'))
    expect(await two.shows('/tea')).toBe('new')
  })

  it("share a visitor's render that is being stored when res.revalidate() arrives", async () => {
    const { one, two } = await start()
    const context = { _requestHeaders: { 'x-prerender-revalidate': 'secret' } }
    const load = async () => one.cache.get('/tea')
    const arrive = vi.fn()
    arrive.mockImplementationOnce(() =>
      one.entries.get({ context, reads: new Map() }, '/tea', load),
    )
    await (await one.begin('/tea')).finish(page('new'), {}, arrive)
    expect(await two.shows('/tea')).toBe('new')
  })

  it("end with the call's own render, although others have copied a visitor's", async () => {
    const { join, one, two } = await start()
    const [three, four] = [await join(), await join()]
    const visitor = await four.begin('/tea')
    const call = await four.begin('/tea', 'secret')
    await visitor.finish(page('slow'))
    await call.finish(page('new'))
    for (const each of [one, two, three]) expect(await each.shows('/tea')).toBe('new')
  })

  it("are ordered by the news, although the first one's clock is ahead", async () => {
    const { one, two } = await start()
    const ahead = internalsOf(one.process.cluster).node.clock.wallNow() + 3_600_000
    for (const each of [one, two]) each.entries.receive(['\0key:/tea'], ahead)
    await two.revalidate('/tea', page('new'))
    expect(await one.shows('/tea')).toBe('new')
  })
})

describe('news that a process has missed', () => {
  it('outdates the Pages Router only if the application calls res.revalidate()', async () => {
    const { join, one, two } = await start()
    await one.revalidateTags(...Array.from({ length: 70 }, (_, index) => `order ${index}`))
    expect(await (await join()).shows('/coffee')).toBe('built')
    await two.revalidate('/tea', page('new'))
    const late = await join()
    expect(await late.shows('/coffee')).toBe('stale built')
    expect(await late.shows('/draft')).toBe('stale 404')
  })

  it('stops it from handing out its copies', async () => {
    const { join, one, two } = await start()
    await one.revalidate('/tea', page('new'))
    for (const each of [one, two]) each.entries.receive([EVERYTHING])
    expect(await (await join()).shows('/tea')).toBe('stale built')
  })

  it.each([
    ['first', 'built'],
    ['second', 'stale built'],
  ])('includes a forgotten key only if its page was outdated (%s build)', async (build, shown) => {
    const { join, one } = await start()
    const other = await join(build)
    await one.revalidate('/tea', page('new'))
    other.entries.receive([`\0stale:${'x'.repeat(2 ** 20 - 100)}`], 1)
    expect(await other.shows('/coffee')).toBe(shown)
  })
})

it.each([
  ['/posts/tea', '/posts/tea'],
  ['/index', '/'],
  ['/index/index/tea', '/index/tea'],
  ['/indexes', '/indexes'],
  ['/route-cache/PAGES/0a1b/$/posts/tea', '/posts/tea'],
  ['/route-cache/PAGES/0a1b/$/index', '/'],
])("Next.js's key %s has the path %s", (key, path) => {
  expect(pathOf(key)).toBe(path)
})

it.each([
  ['/index', '/'],
  ['/route-cache/PAGES/0a1b/$/index', '/route-cache/PAGES/0a1b/$/index'],
])("setLifetime lists Next.js's key %s as %s", (key, listed) => {
  const table = shareLifetimes()
  setLifetime(key, { revalidate: 10 })
  expect([...table.keys()]).toEqual([listed])
})

it.each([
  ['PAGE', 404, false],
  ['PAGE', 200, true],
  ['APP_PAGE', 404, true],
])('staleEntry lets Next.js serve a %s with status %i: %s', (kind, status, isServed) => {
  expect(staleEntry('/tea', { value: { kind, status }, lastModified: 1 }) !== null).toBe(isServed)
})
