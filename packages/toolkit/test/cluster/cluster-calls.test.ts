// @module-tag slow
import { beforeEach, describe, expect, it } from 'vitest'
import type { JoinClusterOptions } from '../../src/index.ts'
import { Deployment } from '../../src/testing/deployment.ts'

let deployment: Deployment

beforeEach(() => {
  deployment = new Deployment(1)
  return () => deployment[Symbol.asyncDispose]()
})

const join = async (options: JoinClusterOptions) => (await deployment.join(options)).cluster

describe('a cluster', () => {
  it('rejects presence metadata that cannot be encoded or is too large', async () => {
    const room = (await join({ name: 'one' })).presence<unknown>('room')
    expect(() => room.track('key', { socket: () => 1 })).toThrow(
      '`meta.socket` is of type Function',
    )
    expect(() => room.track('key', 'x'.repeat(10_000))).toThrow('The limit is 8192')
  })

  it('receives all presence keys of a peer, even if they exceed the size of one response', async () => {
    const one = await join({ name: 'one' })
    const meta = 'm'.repeat(8_000)
    for (let user = 0; user < 2_200; user++) one.presence('room').track(`user-${user}`, meta)
    const two = await join({ name: 'two' })
    expect(two.presence('room').list()).toHaveLength(2_200)
  })

  it('rejects misspelt options instead of ignoring them', async () => {
    const one = await join({ name: 'one' })
    const seconds = { ttl: 5, timeout: 5, grace: 5 } as object
    const refusal = 'There is no option "ttl". The options are'
    await expect(one.map('m').set('a', 1, seconds)).rejects.toThrow('Did you mean ttlMs?')
    await expect(one.ask('one', 'h', 1, seconds)).rejects.toThrow(`${refusal} timeoutMs, signal`)
    await expect(one.topic('t').publish(1, seconds)).rejects.toThrow(`${refusal} self`)
    expect(() => one.presence('p', seconds)).toThrow(`${refusal} graceMs`)
    expect(() => one.topic('t').subscribe(() => undefined, seconds)).toThrow(`${refusal} signal`)
    await expect(one.ready({ members: 1, ...seconds })).rejects.toThrow(`${refusal} members`)
    expect(one.map('m').has('a')).toBe(false)
  })

  it('rejects invalid durations and invalid abort signals', async () => {
    const one = await join({ name: 'one' })
    const text = '1000' as unknown as number
    await expect(one.claim('job', { ttlMs: text })).rejects.toThrow('ttlMs must be a number')
    await expect(one.claim('job', { ttlMs: -1 })).rejects.toMatchObject({
      code: 'ERR_CONFIG',
      message: 'The option ttlMs of claim cannot be negative, but it is -1.',
    })
    await expect(one.map('m').set('k', 1, { ttlMs: -1 })).rejects.toThrow(
      'The option ttlMs of set cannot be negative, but it is -1.',
    )
    await expect(one.map('m').set('a', 1, { ttlMs: text })).rejects.toThrow('not a string')
    await expect(one.ask('one', 'h', 1, { timeoutMs: Number.NaN })).rejects.toThrow('not NaN')
    const signal = {} as AbortSignal
    await expect(one.ask('one', 'h', 1, { signal })).rejects.toThrow('must be an AbortSignal')
    for (const options of [{ signal: null }, { timeoutMs: null }]) {
      await expect(one.ask('one', 'h', 1, options)).rejects.toThrow('of ask cannot be null')
    }
  })

  it('rejects ready() with ERR_CLOSED when the process leaves, even if the call has an infinite timeout', async () => {
    const one = await join({ name: 'one' })
    const closed = { code: 'ERR_CLOSED' }
    const waiting = expect(one.ready({ members: 2, timeoutMs: Infinity })).rejects
    await Promise.all([waiting.toMatchObject(closed), one.leave()])
    await expect(one.ready({ members: 2 })).rejects.toMatchObject(closed)
  })

  it('does not send an aborted or oversized request, and accepts an infinite timeout', async () => {
    const one = await join({ name: 'one' })
    let runs = 0
    one.handle('h', () => ++runs)
    const signal = AbortSignal.abort()
    await expect(one.ask('one', 'h', 1, { signal })).rejects.toMatchObject({ code: 'ERR_ABORTED' })
    expect(await one.ask('one', 'h', 1, { timeoutMs: Infinity })).toBe(1)
    const large = 'x'.repeat(17_000_000)
    await expect(one.ask('one', 'h', large)).rejects.toMatchObject({ code: 'ERR_TOO_LARGE' })
    expect(runs).toBe(1)
  })

  it('throws a descriptive error for an invalid request target, name, key, listener or event', async () => {
    const one = await join({ name: 'one' })
    const two = await join({ name: 'two' })
    await two.leave()
    await one.ready({ members: 1 })
    const code = (text: string) => expect.objectContaining({ code: text }) as Error
    await expect(one.ask('three', 'h', 1)).rejects.toEqual(code('ERR_UNKNOWN_MEMBER'))
    await expect(one.ask(two.self, 'h', 1)).rejects.toEqual(code('ERR_MEMBER_GONE'))
    expect(() => one.topic('')).toThrow(code('ERR_NAME'))
    expect(() => one.owner(7 as unknown as string)).toThrow('key must be a string, not a number')
    expect(() => one.handle('h', undefined as never)).toThrow('handler must be a function')
    expect(() => one.topic('t').subscribe(undefined as never)).toThrow('must be a function')
    const missing = one.members.find(({ name }) => name === 'two') as unknown as string
    await expect(one.ask(missing, 'h', 1)).rejects.toThrow(
      'to must be an object or a string, not undefined',
    )
    const none = 'joined' as 'join'
    expect(() => one.on(none, () => undefined)).toThrow('Did you mean "join"?')
    expect(() => one.topic('t').on('message' as 'gap', () => undefined)).toThrow('Use "gap".')
    expect(() => one.presence('p').on(none as 'change', () => undefined)).toThrow(
      'Use "change" or "update".',
    )
  })

  it('discards idle topics, but returns the same topic while the application references it', async () => {
    const one = await join({ name: 'one' })
    const held = one.topic<number>('held')
    const got: number[] = []
    one.topic<number>('heard').subscribe((data) => got.push(data))
    // The sweep starts at 10,000 topics and checks eight for each new one.
    for (let user = 0; user < 11_300; user++) void one.topic(`user-${user}`).publish(user)
    const oldest = one.stats().topics.slice(0, 2)
    expect(oldest.map(({ name }) => name)).toEqual(['heard', 'user-9998'])
    expect(one.topic('held')).toBe(held)
    held.subscribe((data) => got.push(data))
    await Promise.all([held.publish(1), one.topic('heard').publish(2)])
    expect(got.sort()).toEqual([1, 2])
  })

  it('gives each overlapping next() call on a topic iterator its own message', async () => {
    const one = await join({ name: 'one' })
    const messages = one.topic<number>('t')[Symbol.asyncIterator]()
    const asked = [messages.next(), messages.next(), messages.next()]
    for (const number of [1, 2, 3]) await one.topic('t').publish(number)
    const heard = await Promise.all(asked)
    expect(heard).toMatchObject([1, 2, 3].map((data) => ({ value: { data } })))
    await messages.return?.()
  })

  it('ends `for await` loops over its topics when it leaves', async () => {
    const one = await join({ name: 'one' })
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

  it('waits for running request handlers to finish before it leaves', async () => {
    const one = await join({ name: 'one' })
    const two = await join({ name: 'two' })
    const leaving = new Promise<void>((resolve) => {
      two.handle('slow', async () => {
        resolve(two.leave())
        await deployment.advance(300)
        return 'done'
      })
    })
    expect(await one.ask('two', 'slow', undefined)).toBe('done')
    await leaving
  })

  it("reports a handler's error to the caller even if its message is huge", async () => {
    const one = await join({ name: 'one' })
    const two = await join({ name: 'two' })
    two.handle('fails', () => {
      throw new Error('long '.repeat(4_000_000))
    })
    const failure = one.ask('two', 'fails', undefined)
    await expect(failure).rejects.toThrow('"fails" at two failed: long long')
  })

  it('keeps a handler active when the same function is registered twice and the first registration is stopped', async () => {
    const one = await join({ name: 'one' })
    const answer = (): string => 'here'
    const stop = one.handle('h', answer)
    one.handle('h', answer)
    stop()
    expect(await one.ask('one', 'h', 1)).toBe('here')
  })

  it('rejects publish, ask, subscribe, handle and track with ERR_CLOSED after leaving', async () => {
    const one = await join({ name: 'one' })
    await one.leave()
    await expect(one.topic('t').publish(1)).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    await expect(one.ask('one', 'h', 1)).rejects.toMatchObject({ code: 'ERR_CLOSED' })
    const closed = expect.objectContaining({ code: 'ERR_CLOSED' }) as Error
    expect(() => one.topic('t').subscribe(() => undefined)).toThrow(closed)
    expect(() => one.handle('h', () => 1)).toThrow(closed)
    expect(() => one.presence('p').track('key', {})).toThrow(closed)
  })

  it("resolves ready() only once the new process's handlers can be reached", async () => {
    const one = await join({ name: 'one' })
    const ready = one.ready({ members: 2 }).then(() => one.ask({ any: true }, 'double', 2))
    const { cluster: two, started } = deployment.start()
    await started
    two.handle('double', (number: number) => 2 * number)
    expect(await ready).toBe(4)
  })

  it('fails to start if its name is taken, and leaves no port open', async () => {
    await join({ name: 'one' })
    await join({ name: 'other' })
    const { started, machine } = deployment.start({ name: 'one' })
    await expect(started).rejects.toMatchObject({ code: 'ERR_NAME_TAKEN' })
    expect(machine.listeners.size).toBe(0)
  })

  it('reports a name conflict in health() when the process meets its peers only after startup', async () => {
    const first = await deployment.join({ name: 'one' })
    await join({ name: 'other' })
    const heal = deployment.drop((from, to) => [from, to].includes(deployment.processes[2]))
    const { cluster: late } = await deployment.join({ name: 'one' })
    const codes = () => late.health().reasons.map(({ code }) => code)
    heal()
    for (const durationMs of [15_000, 60_000]) {
      await deployment.advance(durationMs)
      expect(codes()[0]).toBe('name-conflict')
      expect(JSON.stringify(late.health())).not.toMatch(/ADVERTISE|firewall/)
    }
    await deployment.during(first.cluster.leave())
    await deployment.advance(60_000)
    expect(codes()).toEqual([])
  })

  it('lets a new process join quickly even if a crashed member is still listed and refuses connections', async () => {
    await (await join({ name: 'one' })).map('m').set('k', 1)
    const crashed = await deployment.join()
    crashed.crash()
    const startedAt = deployment.now
    const two = await join({ name: 'two' })
    expect(deployment.now - startedAt).toBeLessThan(4_000)
    expect([two.members.length, two.map('m').get('k')]).toEqual([3, 1])
  })

  it('sends requests to a peer and to itself, and gets the result or the matching error', async () => {
    const [one, two] = [await join({ name: 'one' }), await join({ name: 'two' })]
    await expect(one.ask('two', 'greet', 'hi')).rejects.toMatchObject({ code: 'ERR_NO_HANDLER' })
    two.handle('greet', (text: string, { from }) => `${text.toUpperCase()} ${from}`)
    expect(await one.ask('two', 'greet', 'hi')).toBe('HI one')
    expect(await two.ask('two', 'greet', 'hi')).toBe('HI two')
    await expect(one.ask('two', 'greet', 7)).rejects.toMatchObject({ code: 'ERR_HANDLER' })
    expect(await one.ask({ owner: 'document' }, 'greet', 'hi')).toBe('HI one')
  })

  it("moves a singleton away from a paused process, and aborts the singleton's signal there as soon as the process resumes", async () => {
    const runs = []
    const all = [await deployment.join(), await deployment.join(), await deployment.join()]
    for (const process of all) {
      process.cluster.singleton('job', ({ signal }) => {
        runs.push({ process, signal })
        return new Promise((resolve) => signal.addEventListener('abort', resolve))
      })
    }
    await deployment.advance(3_000)
    const [{ process, signal }] = runs
    const firstLook = new Promise((resolve) => {
      process.runtime.clock.after(1, () => resolve([runs.length, signal.aborted]))
    })
    process.pause(20_000)
    expect(await deployment.during(firstLook)).toEqual([2, true])
  })

  it('delivers all messages from two publishers while one of its twelve processes is killed and another is paused', async () => {
    const all = await Promise.all(Array.from({ length: 12 }, () => deployment.join()))
    const [killed, one, two, paused] = all
    const heard = all.slice(1).map(({ cluster }) => {
      const got = { [killed.name]: [], [one.name]: [], [two.name]: [], gaps: [] }
      cluster.topic('t').subscribe((number, { from }) => got[from].push(number))
      cluster.topic('t').on('gap', (gap) => got.gaps.push(gap))
      return got
    })
    await deployment.advance(1_000)
    const numbers = Array.from({ length: 100 }, (_, number) => number)
    for (const number of numbers) {
      if (number === 50) {
        killed.crash()
        paused.pause(3_000)
      }
      const publishers = number < 50 ? [killed, one, two] : [one, two]
      await Promise.all(publishers.map(({ cluster }) => cluster.topic('t').publish(number)))
    }
    await deployment.advance(20_000)
    const gaps = [{ from: killed.name, reason: 'failed' }]
    for (const got of heard)
      expect(got).toMatchObject({ [one.name]: numbers, [two.name]: numbers, gaps })
  })
})
