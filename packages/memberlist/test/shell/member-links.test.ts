import { afterEach, describe, expect, it } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { local, MemberLinks, Memberlist, type MemberlistOptions } from '../../src/index.ts'

ignoreStalls()

const text = (data: Uint8Array | undefined) => data && new TextDecoder().decode(data)
const bytes = (value: string) => ({ form: 1, data: new TextEncoder().encode(value) })

const open: AsyncDisposable[] = []

afterEach(async () => {
  for (const each of open.splice(0).reverse()) await each[Symbol.asyncDispose]()
})

async function member(name: string, options: MemberlistOptions = {}): Promise<Memberlist> {
  const bind = { host: '127.0.0.1', port: 0 }
  const list = await Memberlist.create({ ...local(), tcpTimeoutMs: 60_000, bind, ...options, name })
  open.push(list)
  return list
}

/** Answers what was asked, and who asked it. */
async function linked(list: Memberlist): Promise<MemberLinks> {
  const links = await MemberLinks.open(list)
  links.answer('echo', ({ data }, from) => bytes(`${from} asked ${text(data)}`))
  open.push(links)
  return links
}

async function seen(list: Memberlist, name: string): Promise<void> {
  const isThere = (): boolean => list.member(name)?.speaks?.links !== undefined
  while (!isThere()) await new Promise((resolve) => list.once('event', resolve))
}

describe('MemberLinks', () => {
  it("release their port if the member's metadata is too full to advertise the port", async () => {
    const list = await member('a', { meta: new Uint8Array(512) })
    const probe = await MemberLinks.open(await member('b'))
    const { port } = probe
    await probe[Symbol.asyncDispose]()
    await expect(MemberLinks.open(list, { port })).rejects.toMatchObject({ code: 'ERR_TOO_LARGE' })
    await list.updateMeta(new Uint8Array())
    const links = await MemberLinks.open(list, { port })
    open.push(links)
    expect(links.port).toBe(port)
  })

  it('carry a request to a member, and its response back', async () => {
    const key = new Uint8Array(32).fill(7)
    const [a, b] = [await member('a', { secretKey: key }), await member('b', { secretKey: key })]
    const [fromA] = [await linked(a), await linked(b)]
    await a.join([`127.0.0.1:${b.bound.port}`])
    await seen(a, 'b')
    expect(text((await fromA.ask('b', 'echo', bytes('x')))?.data)).toBe('a asked x')
    expect(await fromA.ask('b', 'unknown', bytes('x'))).toBeUndefined()
  })

  it("keep answering requests after a handler throws, and keep each request's bytes intact", async () => {
    const [a, b] = [await member('a'), await member('b')]
    const [fromA, atB] = [await linked(a), await linked(b)]
    const kept: Uint8Array[] = []
    const warnings: string[] = []
    b.on('warning', (warning) => warnings.push(`${warning.code}: ${warning.text}`))
    atB.answer('throws', ({ data }) => {
      kept.push(data)
      throw new Error('of the application')
    })
    await a.join([`127.0.0.1:${b.bound.port}`])
    await seen(a, 'b')
    const answers = await Promise.all(
      ['throws', 'echo'].map((name) => fromA.ask('b', name, bytes('x'))),
    )
    await fromA.ask('b', 'echo', bytes('y'.repeat(1_000)))
    expect(answers.map((each) => text(each?.data))).toEqual([undefined, 'a asked x'])
    expect(kept.map(text)).toEqual(['x'])
    expect(warnings.join()).toMatch(/callback-failed: .*of the application/)
  })

  it('carry large sendReliable messages, and deliver thousands of concurrent ones in order', {
    tags: 'slow',
  }, async () => {
    const [a, b] = [await member('a'), await member('b')]
    for (const each of [a, b]) await linked(each)
    await a.join([`127.0.0.1:${b.bound.port}`])
    await seen(a, 'b')
    const heard: { readonly length: number; readonly from: string | undefined }[] = []
    b.on('message', ({ bytes: { length }, from }) => heard.push({ length, from: from?.name }))
    const lengths = Array.from({ length: 2_000 }, (_, index) => index + 1)
    await Promise.all(lengths.map((length) => a.sendReliable('b', new Uint8Array(length))))
    await a.sendReliable('b', new Uint8Array(5_000_000))
    expect(heard).toEqual([...lengths, 5_000_000].map((length) => ({ length, from: 'a' })))
    // Each of its own would have been refused from some number on.
    expect(a.stats().streams.opened).toBeLessThan(100)
  })

  it("are bypassed by sendReliable if the peer's link port is unreachable", {
    tags: 'slow',
  }, async () => {
    const [a, b] = [await member('a'), await member('b')]
    await linked(a)
    // Nothing listens where it says.
    b.announce({ links: { port: 1, lowest: 1, highest: 1, isStuck: false } })
    await a.join([`127.0.0.1:${b.bound.port}`])
    await seen(a, 'b')
    const heard = new Promise((resolve) =>
      b.once('message', ({ bytes: sent }) => resolve(text(sent))),
    )
    await a.sendReliable('b', bytes('hello').data)
    expect(await heard).toBe('hello')
  })

  it('get no response from a member that does not support links or is gone', async () => {
    const [a, b] = [await member('a'), await member('b')]
    const fromA = await linked(a)
    await a.join([`127.0.0.1:${b.bound.port}`])
    expect(await fromA.ask('b', 'echo', bytes('x'))).toBeUndefined()
    await linked(b)
    await seen(a, 'b')
    expect(text((await fromA.ask('b', 'echo', bytes('x')))?.data)).toBe('a asked x')
    const left = new Promise((resolve) => a.once('leave', resolve))
    await b.leave()
    await left
    await open.pop()?.[Symbol.asyncDispose]()
    expect(await fromA.ask('b', 'echo', bytes('x'))).toBeUndefined()
  })

  it('use the gossip port + 1000, or another port if that is taken', async () => {
    // On 127.0.0.1, a connection of another test may have that port. Only Linux has more addresses.
    const bind = { host: process.platform === 'linux' ? '127.46.79.49' : '127.0.0.1', port: 0 }
    const [a, b] = [await member('a', { bind }), await member('b', { bind })]
    const beside = a.bound.port + 1_000
    const first = await linked(a)
    const { port } = first
    if (beside < 65_536) expect(port).toBe(beside)
    await expect(MemberLinks.open(b, { port })).rejects.toMatchObject({
      code: 'ERR_ADDRESS_IN_USE',
    })
    await first.close()
    await MemberLinks.open(b, { port })
    expect((await linked(a)).port).not.toBe(port)
  })
})
