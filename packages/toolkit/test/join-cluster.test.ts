import { MemberLinks, Memberlist } from '@hearsay/memberlist'
import { afterEach, describe, expect, it } from 'vitest'
import { joinCluster } from '../src/index.ts'
import { connectCluster } from '../src/internal.ts'

// In this process: the member runs on this thread, and finds nobody but those it is told of.
const here = {
  app: 'test',
  thread: false,
  logger: false,
  settings: { gossipIntervalMs: 20 },
} as const
const HOST = '127.0.0.1'
const open: (() => Promise<void>)[] = []

afterEach(async () => {
  await Promise.all(open.splice(0).map((leave) => leave()))
})

async function join(...given: Parameters<typeof joinCluster>) {
  const cluster = await joinCluster(...given)
  open.push(() => cluster.leave())
  return cluster
}

describe('joinCluster', () => {
  it('gives the same cluster to each who calls it, and another one for another name', async () => {
    const one = await join({ ...here, name: 'one' })
    expect(await joinCluster()).toBe(one)
    expect(await joinCluster({ name: 'one' })).toBe(one)
    const two = await join({ ...here, name: 'two', join: [one.self] })
    expect(two).not.toBe(one)
    expect(two.members.map(({ name }) => name)).toEqual(['one', 'two'])
    await one.leave()
    expect(await joinCluster()).toBe(two)
  })

  it('counts no agent for its minimum', async () => {
    const list = await Memberlist.create({
      name: 'agent',
      label: 'test',
      bind: { host: HOST, port: 0 },
    })
    const { cluster: agent } = await connectCluster(list)
    open.push(() => agent.leave().then(() => list.shutdown()))
    const one = await join({ ...here, name: 'one', minimum: 2, join: [agent.self] })
    const acts = async () => [one.owner('key') !== undefined, await one.claim('key', { ttlMs: 1 })]
    expect([one.members.length, await acts()]).toEqual([2, [false, false]])
    await join({ ...here, name: 'two', minimum: 2, join: [one.self] })
    await one.ready({ members: 2 })
    expect(await acts()).toEqual([true, true])
  })

  it('warns whoever asks for something else than what the process joined with', async () => {
    const warnings: string[] = []
    const logger = { info: () => undefined, warn: (text: string) => warnings.push(text) }
    const first = { ...here, logger, minimum: 1 }
    const one = await join(first)
    expect(await joinCluster(first)).toBe(one)
    expect(await joinCluster()).toBe(one)
    expect(warnings).toEqual([])
    expect(await joinCluster({ logger, minimum: 3 })).toBe(one)
    expect(warnings).toEqual([expect.stringContaining('do nothing: logger, minimum.')])
  })

  it('warns of another application that comes, unless nobody was to be found by address', async () => {
    const warnings: string[] = []
    const loggerOf = (name: string) => ({
      info: () => undefined,
      warn: (text: string) => warnings.push(`${name}: ${text}`),
    })
    const alone = await join({ ...here, name: 'alone', join: [], logger: loggerOf('alone') })
    const named = { ...here, name: 'named', join: [alone.self], logger: loggerOf('named') }
    const addresses = [alone.self, (await join(named)).self]
    await join({ ...here, app: 'other', name: 'other', join: addresses })
    await expect.poll(() => warnings).toEqual([expect.stringMatching(/^named: 127.0.0.1 belongs/)])
  })

  it('takes a logger that refers to itself, as that of winston does', async () => {
    const logger = { info: () => undefined, warn: () => undefined, itself: {} }
    logger.itself = logger
    const one = await join({ ...here, logger })
    expect(await joinCluster({ logger })).toBe(one)
  })

  it('is refused a name that another process has, and leaves nothing open', async () => {
    const one = await join({ ...here, name: 'one' })
    await join({ ...here, name: 'other', join: [one.self] })
    const again = { ...here, name: 'one', join: [one.self] }
    // The same process may not join twice by one name, so this one pretends to be another.
    const clusters = (globalThis as Record<symbol, Map<string, unknown>>)[
      Symbol.for('hearsay.clusters')
    ]
    const kept = clusters.get('one')
    clusters.delete('one')
    await expect(joinCluster(again)).rejects.toMatchObject({ code: 'ERR_NAME_TAKEN' })
    clusters.set('one', kept)
  })

  it('waits for nobody whose connection is refused, as after a crash that nobody noticed yet', async () => {
    const one = await join({ ...here, name: 'one' })
    await one.map('m').set('k', 1)
    const crashed = await Memberlist.create({
      name: 'crashed',
      label: 'test',
      bind: { host: HOST },
    })
    open.push(() => crashed.shutdown())
    crashed.announce({ links: { port: 1, lowest: 1, highest: 1, isStuck: false }, map: true })
    await crashed.join([`${HOST}:${one.self.port}`])
    const startedAt = performance.now()
    const two = await join({ ...here, name: 'two', join: [one.self] })
    expect(performance.now() - startedAt).toBeLessThan(4_000)
    expect(two.members).toHaveLength(3)
    expect(two.map('m').get('k')).toBe(1)
  })

  it('waits for nothing from a member that has links but is no process of this kind', async () => {
    const one = await join({ ...here, name: 'one' })
    const other = await Memberlist.create({ name: 'other', label: 'test', bind: { host: HOST } })
    open.push(() => other.shutdown())
    const links = await MemberLinks.open(other)
    open.push(() => links[Symbol.asyncDispose]())
    await other.join([`${HOST}:${one.self.port}`])
    const startedAt = performance.now()
    const two = await join({ ...here, name: 'two', join: [one.self] })
    expect(performance.now() - startedAt).toBeLessThan(4_000)
    expect(two.members).toHaveLength(3)
  })

  it('rejects a port that is taken, and can be called again', async () => {
    const one = await join({ ...here, name: 'one' })
    const bind = { host: '127.0.0.1', port: one.self.port }
    await expect(joinCluster({ ...here, name: 'two', bind })).rejects.toMatchObject({
      code: 'ERR_START',
    })
    await join({ ...here, name: 'two' })
  })

  it.each<[object | null, string]>([
    [{ label: 'shop' }, 'no option "label"'],
    [{ join: '10.0.0.5' }, "a list such as ['10.0.0.5']"],
    [{ meta: { open: () => 1 } }, '`open` is of type Function'],
    [{ bind: '127.0.0.1' }, 'such as { host'],
    [{ logger: {} }, 'the functions info and warn'],
    [{ settings: { probeMs: 1 } }, 'no setting "probeMs"'],
    [null, 'an object, not: null'],
  ])('refuses %j in one sentence, and opens nothing', async (options, text) => {
    await expect(joinCluster(options as typeof here)).rejects.toThrow(text)
  })

  it('can publish nothing any more once it has left', async () => {
    const one = await join({ ...here, name: 'one' })
    await one.leave()
    await expect(one.topic('t').publish(1)).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    await expect(one.ask('one', 'h', 1)).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    const closed = expect.objectContaining({ code: 'ERR_CLOSED' }) as Error
    expect(() => one.topic('t').subscribe(() => undefined)).toThrow(closed)
    expect(() => one.handle('h', () => 1)).toThrow(closed)
    expect(() => one.presence('p').track('key', {})).toThrow(closed)
  })

  it('begins anew while the former cluster leaves', async () => {
    const one = await join({ ...here, name: 'one' })
    const leaving = one.leave()
    const next = await join({ ...here, name: 'one' })
    expect(next).not.toBe(one)
    await leaving
  })
})

describe('a cluster', () => {
  it('refuses to track what cannot be sent, or is too much for all to keep', async () => {
    const room = (await join({ ...here, name: 'one' })).presence<unknown>('room')
    expect(() => room.track('key', { socket: () => 1 })).toThrow(
      '`meta.socket` is of type Function',
    )
    expect(() => room.track('key', 'x'.repeat(10_000))).toThrow('may have 8192')
  })

  it('knows who is online at a process with more of them than one answer can hold', async () => {
    const one = await join({ ...here, name: 'one' })
    const meta = 'm'.repeat(8_000)
    for (let user = 0; user < 2_200; user++) one.presence('room').track(`user-${user}`, meta)
    const two = await join({ ...here, name: 'two', join: [one.self] })
    expect(two.presence('room').list()).toHaveLength(2_200)
  })

  it('refuses a misspelt option, which would do nothing', async () => {
    const one = await join({ ...here, name: 'one' })
    const seconds = { ttl: 5, timeout: 5, grace: 5 } as object
    await expect(one.map('m').set('a', 1, seconds)).rejects.toThrow('set has no option "ttl"')
    await expect(one.ask('one', 'h', 1, seconds)).rejects.toThrow('it has timeoutMs, signal')
    await expect(one.topic('t').publish(1, seconds)).rejects.toThrow('publish has no option "ttl"')
    expect(() => one.presence('p', seconds)).toThrow('it has graceMs')
    expect(() => one.topic('t').subscribe(() => undefined, seconds)).toThrow('it has signal')
    await expect(one.ready({ members: 1, ...seconds })).rejects.toThrow('it has members, timeoutMs')
    expect(one.map('m').has('a')).toBe(false)
  })

  it('refuses a time that is none, and a signal that is none', async () => {
    const one = await join({ ...here, name: 'one' })
    const text = '1000' as unknown as number
    await expect(one.claim('job', { ttlMs: text })).rejects.toThrow('ttlMs as a number of mill')
    await expect(one.map('m').set('a', 1, { ttlMs: text })).rejects.toThrow("not: '1000'")
    await expect(one.ask('one', 'h', 1, { timeoutMs: Number.NaN })).rejects.toThrow('not: NaN')
    const signal = {} as AbortSignal
    await expect(one.ask('one', 'h', 1, { signal })).rejects.toThrow('the signal of an AbortCont')
  })

  it('is ready when others can be asked, and not while they are still joining', async () => {
    const one = await join({ ...here, name: 'one' })
    const joining = await Memberlist.create({
      name: 'joining',
      label: 'test',
      bind: { host: HOST },
    })
    open.push(() => joining.shutdown())
    await joining.join([`${HOST}:${one.self.port}`])
    const ready = one.ready({ members: 2 }).then(() => one.ask({ any: true }, 'double', 2))
    expect(one.members).toHaveLength(2)
    const two = await join({ ...here, name: 'two', join: [one.self] })
    two.handle('double', (number: number) => 2 * number)
    expect(await ready).toBe(4)
  })

  it('waits for others as long as it is told, until it leaves', async () => {
    const one = await join({ ...here, name: 'one' })
    const closed = { code: 'ERR_CLOSED' }
    const waiting = expect(one.ready({ members: 2, timeoutMs: Infinity })).rejects
    await Promise.all([waiting.toMatchObject(closed), one.leave()])
    await expect(one.ready({ members: 2 })).rejects.toMatchObject(closed)
  })

  it('never asks what was given up before, and waits for as long as it is told', async () => {
    const one = await join({ ...here, name: 'one' })
    let runs = 0
    one.handle('h', () => ++runs)
    const signal = AbortSignal.abort()
    await expect(one.ask('one', 'h', 1, { signal })).rejects.toMatchObject({ code: 'ERR_ABORTED' })
    expect(await one.ask('one', 'h', 1, { timeoutMs: Infinity })).toBe(1)
    const large = 'x'.repeat(17_000_000)
    await expect(one.ask('one', 'h', large)).rejects.toMatchObject({ code: 'ERR_TOO_LARGE' })
    expect(runs).toBe(1)
  })

  it('says what is wrong with a question to nobody, or an event that is none', async () => {
    const one = await join({ ...here, name: 'one' })
    const two = await join({ ...here, name: 'two', join: [one.self] })
    await two.leave()
    await one.ready({ members: 1 })
    const code = (text: string) => expect.objectContaining({ code: text }) as Error
    await expect(one.ask('three', 'h', 1)).rejects.toEqual(code('ERR_UNKNOWN_MEMBER'))
    await expect(one.ask(two.self, 'h', 1)).rejects.toEqual(code('ERR_MEMBER_GONE'))
    expect(() => one.topic('')).toThrow(code('ERR_NAME'))
    expect(() => one.owner(7 as unknown as string)).toThrow('A key must be text, not: 7')
    expect(() => one.handle('h', undefined as never)).toThrow('A handler must be a function')
    expect(() => one.topic('t').subscribe(undefined as never)).toThrow('must be a function')
    const missing = one.members.find(({ name }) => name === 'two') as unknown as string
    await expect(one.ask(missing, 'h', 1)).rejects.toThrow('{ any: true }, not undefined')
    const none = 'joined' as 'join'
    expect(() => one.on(none, () => undefined)).toThrow('there is join, leave, fail')
    expect(() => one.topic('t').on('message' as 'gap', () => undefined)).toThrow('there is gap')
    expect(() => one.presence('p').on(none as 'change', () => undefined)).toThrow('there is change')
  })

  it('forgets topics that nobody listens to, but not who still holds one', async () => {
    const one = await join({ ...here, name: 'one' })
    const held = one.topic<number>('held')
    const got: number[] = []
    one.topic<number>('heard').subscribe((data) => got.push(data))
    for (let user = 0; user < 10_050; user++) void one.topic(`user-${user}`).publish(user)
    expect(one.stats().topics.length).toBeLessThan(100)
    expect(one.topic('held')).toBe(held)
    held.subscribe((data) => got.push(data))
    await Promise.all([held.publish(1), one.topic('heard').publish(2)])
    expect(got.sort()).toEqual([1, 2])
  })

  it('gives each reader that asks ahead a message of its own', async () => {
    const one = await join({ ...here, name: 'one' })
    const messages = one.topic<number>('t')[Symbol.asyncIterator]()
    const asked = [messages.next(), messages.next(), messages.next()]
    for (const number of [1, 2, 3]) await one.topic('t').publish(number)
    const heard = await Promise.all(asked)
    expect(heard).toMatchObject([1, 2, 3].map((data) => ({ value: { data } })))
    await messages.return?.()
  })

  it('ends the readers of its topics when it leaves', async () => {
    const one = await join({ ...here, name: 'one' })
    const topic = one.topic<number>('t')
    const got: number[] = []
    const reading = (async () => {
      for await (const { data } of topic) got.push(data)
    })()
    await topic.publish(1)
    await one.leave()
    await reading
    expect(got).toEqual([1])
  })

  it('lets what others asked it end before it leaves', async () => {
    const one = await join({ ...here, name: 'one' })
    const two = await join({ ...here, name: 'two', join: [one.self] })
    const leaving = new Promise<void>((resolve) => {
      two.handle('slow', async () => {
        resolve(two.leave())
        await new Promise((done) => setTimeout(done, 300))
        return 'done'
      })
    })
    expect(await one.ask('two', 'slow', undefined)).toBe('done')
    await leaving
  })

  it('tells of a failure however long its message is, and keeps the connection', async () => {
    const one = await join({ ...here, name: 'one' })
    const two = await join({ ...here, name: 'two', join: [one.self] })
    two.handle('fails', () => {
      throw new Error('long '.repeat(4_000_000))
    })
    const failure = one.ask('two', 'fails', undefined)
    await expect(failure).rejects.toThrow('"fails" at two failed: long long')
  })

  it('keeps a newer handler when an older one of the same function is stopped', async () => {
    const one = await join({ ...here, name: 'one' })
    const answer = (): string => 'here'
    const stop = one.handle('h', answer)
    one.handle('h', answer)
    stop()
    expect(await one.ask('one', 'h', 1)).toBe('here')
  })
})
