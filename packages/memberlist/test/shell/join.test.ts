import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Recorder } from '../../src/checks/recorder.ts'
import type { JoinResult, Resolver, StreamConnection } from '../../src/index.ts'
import { OwnAddress } from '../../src/shell/join/own-address.ts'
import { writeErr } from '../../src/wire/err.ts'
import { Writer } from '../../src/wire/writer.ts'
import { bytes } from './bytes.ts'
import { failure } from './errors.ts'
import { slowResolver } from './slow-resolver.ts'
import { addressOf, VirtualCluster } from './virtual-cluster.ts'

/** A resolver that answers from a table, and counts how often it was asked. */
function tableResolver(table: Record<string, readonly string[]>): Resolver & { asked: string[] } {
  const asked: string[] = []
  return {
    asked,
    addresses: async (name) => {
      asked.push(name)
      return table[name] ?? []
    },
    services: async (name) => {
      asked.push(name)
      return (table[name] ?? []).map((each) => {
        const [target, port] = each.split(':')
        return { name: target, port: Number(port), priority: 1, weight: 1 }
      })
    },
  }
}

function summary({ outcomes }: JoinResult): [string, string | undefined, string | undefined][] {
  return outcomes.map(({ address, resolved, error }) => [address, resolved?.host, error?.code])
}

describe('join()', () => {
  it('truncates the reason that a peer gives for refusing the join if it is too long', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { reconnectIntervalMs: 0 })
    const refusing = await cluster.network.transport({ host: '10.0.0.9', port: 7946 })
    const refusal = new Writer()
    writeErr(refusal, bytes('no'.repeat(500_000)))
    const stream = (each: StreamConnection): void => void each.write(refusal.view())
    refusing.start({ packet: () => undefined, stream, failed: () => undefined })
    const error = await failure('ERR_JOIN', cluster.finish(a.join(['10.0.0.9'])))
    expect(error.message).toContain(' refused: nono')
    expect(error.message.length).toBeLessThan(2_000)
    await refusing.close()
  })

  it('tries every address, and returns the outcomes in the given order', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    const b = await cluster.start('b')
    const c = await cluster.start('c')
    const addresses = [
      '10.0.0.1',
      'b/10.0.0.2:7946',
      '10.0.0.9:7946',
      'not an address:x',
      '10.0.0.3',
    ]
    const result = await cluster.finish(c.join(addresses))
    expect(summary(result)).toEqual([
      ['10.0.0.1', '10.0.0.1', undefined],
      ['b/10.0.0.2:7946', '10.0.0.2', undefined],
      ['10.0.0.9:7946', '10.0.0.9', 'ERR_UNREACHABLE'],
      ['not an address:x', undefined, 'ERR_ADDRESS'],
      ['10.0.0.3', '10.0.0.3', undefined],
    ])
    expect(result.joined).toBe(2)
    expect(result.errors).toEqual([result.outcomes[2], result.outcomes[3]])
    expect(result.outcomes[1].name).toBe('b')
    await cluster.until(() => [a, b, c].every((list) => list.members.length === 3))
  })

  it('moves on to the next address without waiting for an unresponsive one', async () => {
    await using cluster = new VirtualCluster()
    await cluster.start('a')
    const b = await cluster.start('b', { tcpTimeoutMs: 5_000 })
    cluster.network.partition([{ host: '10.0.0.9', port: 7946 }], [b.local])
    const joining = b.join(['10.0.0.9', '10.0.0.1'])
    await cluster.until(() => b.members.length === 2, 500)
    const result = await cluster.finish(joining)
    expect(summary(result)).toEqual([
      ['10.0.0.9', '10.0.0.9', 'ERR_TIMEOUT'],
      ['10.0.0.1', '10.0.0.1', undefined],
    ])
  })

  it.each([
    [0, 64],
    [64, 64],
    [500, 500],
  ])(
    'finds a member within seconds when it is at position %i in a list of %i unresponsive addresses',
    { tags: 'slow' },
    async (place, count) => {
      await using cluster = new VirtualCluster()
      const a = await cluster.start('a')
      const silent = Array.from(
        { length: count },
        (_, index) => `10.9.${index >> 8}.${index & 255}`,
      )
      const resolver = tableResolver({ pods: silent.toSpliced(place, 0, a.local.host) })
      const localState = vi.fn(() => bytes('state'))
      const b = await cluster.start('b', { resolver, delegate: { localState } })
      cluster.network.partition(
        silent.map((host) => ({ host, port: 7946 })),
        [b.local],
      )
      const startedAt = performance.now()
      const joining = b.join(['pods'], { retry: false })
      await cluster.until(() => a.members.length === 2, 1_500)
      const { joined, errors } = await cluster.finish(joining)
      expect(performance.now() - startedAt).toBeLessThan(4_000)
      expect(joined).toBe(1)
      expect(localState.mock.calls.filter(([join]) => join)).toHaveLength(1)
      expect(errors.map(({ error }) => error?.code)).toEqual(Array(count).fill('ERR_TIMEOUT'))
    },
  )

  it('waits only half a second for a silent address once another has answered', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = [await cluster.start('a'), await cluster.start('b')]
    cluster.network.partition([{ host: '10.9.0.1', port: 7946 }], [b.local])
    const startedAt = performance.now()
    const { joined } = await cluster.finish(b.join(['10.9.0.1', a.local.host], { retry: false }))
    expect(performance.now() - startedAt).toBeLessThan(600)
    expect(joined).toBe(1)
  })

  it('waits for at most 512 unresponsive addresses at a time', { tags: 'slow' }, async () => {
    await using cluster = new VirtualCluster()
    const silent = Array.from({ length: 600 }, (_, index) => `10.9.${index >> 8}.${index & 255}`)
    const a = await cluster.start('a', { resolver: tableResolver({ pods: silent }) })
    cluster.network.partition(
      silent.map((host) => ({ host, port: 7946 })),
      [a.local],
    )
    const joining = failure('ERR_CLOSED', a.join(['pods'], { retry: false }))
    await cluster.elapse(3_000)
    expect(a.stats().streams.opened).toBe(512)
    await a.shutdown()
    await joining
  })

  it('tries at most 16 addresses at a time while they answer', async () => {
    await using cluster = new VirtualCluster()
    let underWay = 0
    let most = 0
    const resolver: Resolver = {
      addresses: async () => {
        underWay++
        most = Math.max(most, underWay)
        await new Promise((resolve) => setTimeout(resolve, 50))
        underWay--
        return ['10.0.0.1']
      },
      services: async () => [],
    }
    const a = await cluster.start('a', { resolver, reconnectIntervalMs: 0 })
    const names = Array.from({ length: 40 }, (_, index) => `seed-${index}`)
    const result = await cluster.finish(a.join(names))
    expect(most).toBe(16)
    expect(result.outcomes.map(({ address }) => address)).toEqual(names)
  })

  it('rejects with the outcome of each address if no member was reached', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    const error = await failure('ERR_JOIN', cluster.finish(a.join(['10.0.0.8', '10.0.0.9:1'])))
    expect(error.message).toContain('Nobody listens on 10.0.0.8:7946.')
    expect(error.data.outcomes).toMatchObject([
      { address: '10.0.0.8', error: { code: 'ERR_UNREACHABLE' } },
      { address: '10.0.0.9:1', error: { code: 'ERR_UNREACHABLE' } },
    ])
  })

  it("neither dials nor counts the member's own address", async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    const result = await cluster.finish(a.join(['10.0.0.1:7946']))
    expect(result).toMatchObject({ joined: 0, outcomes: [{ local: true, error: undefined }] })
    expect(a.stats().streams.opened).toBe(0)
  })

  it("succeeds if the address list includes the member's own address, even though no other address answers yet", async () => {
    await using cluster = new VirtualCluster()
    const seeds = ['10.0.0.1', '10.0.0.2']
    const a = await cluster.start('a')
    const first = await cluster.finish(a.join(seeds))
    expect(first.joined).toBe(0)
    expect(first.errors).toMatchObject([{ address: '10.0.0.2' }])
    const b = await cluster.start('b')
    expect((await cluster.finish(b.join(seeds))).joined).toBe(1)
  })

  it.each([[[]], [[7]], ['10.0.0.1'], [undefined]])(
    'refuses %j as addresses',
    async (given: unknown) => {
      await using cluster = new VirtualCluster()
      const a = await cluster.start('a')
      const error = await failure('ERR_CONFIG', () => a.join(given as string[]))
      expect(error.data.name).toMatch(/^addresses/)
    },
  )

  it.each([-1, 0.5, Number.NaN, 2 ** 31, '5'])('refuses a timeoutMs of %s', async (given) => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    const timeoutMs = given as number
    const error = await failure('ERR_CONFIG', () => a.join(['10.0.0.9'], { timeoutMs }))
    expect(error.data).toMatchObject({ name: 'timeoutMs' })
  })

  it('refuses an address without a member name if requireNodeNames is set', async () => {
    await using cluster = new VirtualCluster()
    await cluster.start('a')
    const b = await cluster.start('b', { requireNodeNames: true })
    const result = await cluster.finish(b.join(['10.0.0.1', 'a/10.0.0.1']))
    expect(summary(result)).toEqual([
      ['10.0.0.1', undefined, 'ERR_ADDRESS'],
      ['a/10.0.0.1', '10.0.0.1', undefined],
    ])
    expect(result.errors[0].error?.message).toContain('as in db-3/10.0.0.2:7946.')
  })
})

describe('DNS names in join addresses', () => {
  it('are joined at every IP address that they resolve to, with an outcome for each', async () => {
    await using cluster = new VirtualCluster()
    const resolver = tableResolver({ seeds: ['10.0.0.1', '10.0.0.9', '10.0.0.2'] })
    await cluster.start('a')
    await cluster.start('b')
    const c = await cluster.start('c', { resolver })
    const result = await cluster.finish(c.join(['seeds:7946']))
    expect(summary(result)).toEqual([
      ['seeds:7946', '10.0.0.1', undefined],
      ['seeds:7946', '10.0.0.9', 'ERR_UNREACHABLE'],
      ['seeds:7946', '10.0.0.2', undefined],
    ])
    expect(c.members).toHaveLength(3)
  })

  it('can be SRV names, whose records supply the port', async () => {
    await using cluster = new VirtualCluster()
    await cluster.start('a', { at: { host: '10.0.0.50', port: 9_000 } })
    const resolver = tableResolver({ '_gossip._tcp.x': ['host-1:9000'], 'host-1': ['10.0.0.50'] })
    const b = await cluster.start('b', { resolver })
    const result = await cluster.finish(b.join(['_gossip._tcp.x']))
    expect(result.outcomes[0].resolved).toEqual({ host: '10.0.0.50', port: 9_000 })
  })

  it('get an error outcome if they do not resolve, and do not stop the join', async () => {
    await using cluster = new VirtualCluster()
    await cluster.start('a')
    const resolver = tableResolver({ seed: ['10.0.0.1'] })
    const b = await cluster.start('b', { resolver })
    const result = await cluster.finish(b.join(['nobody', 'seed']))
    expect(summary(result)).toEqual([
      ['nobody', undefined, 'ERR_ADDRESS'],
      ['seed', '10.0.0.1', undefined],
    ])
  })

  it('are resolved again for each attempt', async () => {
    await using cluster = new VirtualCluster()
    const table: Record<string, string[]> = { seed: ['10.0.0.9'] }
    const resolver = tableResolver(table)
    const a = await cluster.start('a', { reconnectIntervalMs: 0, resolver })
    await failure('ERR_JOIN', cluster.finish(a.join(['seed'], { retry: true })))
    const b = await cluster.start('b', { at: { host: '10.0.0.77', port: 7946 } })
    table.seed = ['10.0.0.77']
    await cluster.until(() => b.members.length === 2, 10_000)
    expect(resolver.asked.length).toBeGreaterThan(1)
  })
})

describe('retrying a join in the background', () => {
  it('connects two members even if the DNS name at first gave each of them only its own address', async () => {
    await using cluster = new VirtualCluster()
    const start = async (name: string, host: string) => {
      const table: Record<string, string[]> = { pods: [host] }
      const list = await cluster.start(name, {
        at: { host, port: 7946 },
        resolver: tableResolver(table),
        reconnectIntervalMs: 30_000,
      })
      return { list, table }
    }
    const a = await start('a', '10.0.0.1')
    const b = await start('b', '10.0.0.2')
    for (const { list } of [a, b]) {
      expect((await cluster.finish(list.join(['pods']))).joined).toBe(0)
    }
    await cluster.elapse(2_000)
    a.table.pods = ['10.0.0.1', '10.0.0.2']
    await cluster.until(() => b.list.members.length === 2, 6_000)
  })

  it('emits a joined event only when the outcome changes', { tags: 'slow' }, async () => {
    await using cluster = new VirtualCluster()
    const table: Record<string, string[]> = { seed: ['10.0.0.9'] }
    const a = await cluster.start('a', { resolver: tableResolver(table) })
    const told: unknown[] = []
    a.on('joined', ({ result }) => told.push([result.joined, result.errors[0]?.error?.code]))
    await failure('ERR_JOIN', cluster.finish(a.join(['seed'])))
    await cluster.elapse(10_000)
    expect(told).toEqual([])
    table.seed = []
    await cluster.elapse(10_000)
    expect(told).toEqual([[0, 'ERR_ADDRESS']])
    const b = await cluster.start('b')
    table.seed = [b.local.host]
    await cluster.until(() => told.length === 2, 10_000)
    expect(told[1]).toEqual([1, undefined])
  })

  it('does not happen if the retry option is false', { tags: 'slow' }, async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    await failure('ERR_JOIN', cluster.finish(a.join(['10.0.0.9'], { retry: false })))
    const { opened } = a.stats().streams
    await cluster.elapse(30_000)
    expect(a.stats().streams.opened).toBe(opened)
  })

  it('continues until it reaches a member if the retry option is true', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    await failure('ERR_JOIN', cluster.finish(a.join(['10.0.0.9'], { retry: true })))
    await cluster.elapse(5_000)
    const b = await cluster.start('b', { at: { host: '10.0.0.9', port: 7946 } })
    await cluster.until(() => a.members.length === 2 && b.members.length === 2, 10_000)
  })

  it('is off by default if reconnectIntervalMs is 0', { tags: 'slow' }, async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { reconnectIntervalMs: 0 })
    await failure('ERR_JOIN', cluster.finish(a.join(['10.0.0.9'])))
    const opened = a.stats().streams.opened
    await cluster.elapse(30_000)
    expect(a.stats().streams.opened).toBe(opened)
  })

  it('stops when the member shuts down', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    await failure('ERR_JOIN', cluster.finish(a.join(['10.0.0.9'], { retry: true })))
    await a.shutdown()
    const opened = a.stats().streams.opened
    await cluster.elapse(10_000)
    expect(a.stats().streams.opened).toBe(opened)
  })
})

describe('joining under a name that another process already uses', () => {
  it("fails with an error that gives that process's address, and succeeds once the process is gone", async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const other = await cluster.start('b')
    const error = await failure('ERR_NAME_TAKEN', cluster.finish(other.join([addressOf(a)])))
    expect(error.data).toMatchObject({ name: 'b', host: b.local.host, port: 7946 })
    expect(error.message).toContain('Another process has the name b, at 10.0.0.2:7946.')
    expect(other.nameTakenBy).toEqual({ host: b.local.host, port: 7946 })
    expect(a.member('b')?.host).toBe(b.local.host)
    await failure('ERR_NAME_TAKEN', cluster.finish(other.join([addressOf(a)])))
    await b.shutdown()
    await cluster.until(() => a.member('b')?.host === other.local.host, 20_000)
    expect((await cluster.finish(other.join([addressOf(a)]))).joined).toBe(1)
  })

  it('succeeds at once if that process has crashed unnoticed', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], { probeIntervalMs: 60_000 })
    await b.shutdown()
    await cluster.elapse(1_000)
    const next = await cluster.start('b')
    expect((await cluster.finish(next.join([addressOf(a)]))).joined).toBe(1)
    await cluster.until(() => a.member('b')?.host === next.local.host, 5_000)
  })
})

describe('an interrupted join()', () => {
  it('dials no address if the signal has already fired', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    const signal = AbortSignal.abort(new Error('changed my mind'))
    const error = await failure('ERR_ABORTED', () => a.join(['10.0.0.9'], { signal }))
    expect(error.cause).toEqual(new Error('changed my mind'))
    expect(a.stats().streams.opened).toBe(0)
  })

  it('stops connecting as soon as the signal fires', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    cluster.network.partition([{ host: '10.0.0.9', port: 7946 }], [a.local])
    const stop = new AbortController()
    const joining = failure('ERR_ABORTED', a.join(['10.0.0.9'], { signal: stop.signal }))
    await cluster.elapse(100)
    stop.abort()
    await joining
  })

  it('stops waiting for a reply as soon as the signal fires', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { reconnectIntervalMs: 0 })
    const silent = await cluster.network.transport({ host: '10.0.0.9', port: 7946 })
    silent.start(new Recorder())
    const stop = new AbortController()
    const joining = failure('ERR_ABORTED', a.join(['10.0.0.9'], { signal: stop.signal }))
    await cluster.elapse(100)
    expect(silent.counters.streamsIn).toBe(1)
    stop.abort()
    await joining
    await cluster.elapse(100)
    expect(a.stats().transport.streamsOpen).toBe(0)
    await silent.close()
  })

  it('keeps the members that it reached before the signal fired', async () => {
    await using cluster = new VirtualCluster()
    await cluster.start('a')
    const b = await cluster.start('b')
    cluster.network.partition([{ host: '10.0.0.9', port: 7946 }], [b.local])
    const stop = new AbortController()
    const joining = b.join(['10.0.0.1', '10.0.0.9'], { signal: stop.signal })
    await cluster.elapse(100)
    stop.abort()
    expect(summary(await joining)).toEqual([
      ['10.0.0.1', '10.0.0.1', undefined],
      ['10.0.0.9', '10.0.0.9', 'ERR_ABORTED'],
    ])
  })

  it('fails when timeoutMs has passed', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    cluster.network.partition([{ host: '10.0.0.9', port: 7946 }], [a.local])
    const error = await failure('ERR_JOIN', a.join(['10.0.0.9'], { timeoutMs: 20 }))
    expect(error.data.outcomes).toMatchObject([{ error: { code: 'ERR_TIMEOUT' } }])
  })

  it('fails when the member is shut down', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    cluster.network.partition([{ host: '10.0.0.9', port: 7946 }], [a.local])
    const joining = failure('ERR_CLOSED', a.join(['10.0.0.9']))
    await cluster.elapse(100)
    await a.shutdown()
    await joining
    await failure('ERR_CLOSED', () => a.join(['10.0.0.9']))
  })

  it('fails with ERR_CLOSED if the member has already left', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    await cluster.finish(a.leave())
    await failure('ERR_CLOSED', () => a.join([addressOf(b)]))
  })
})

describe('join() with names that resolve slowly', () => {
  it('joins a live address, and reports the name that has not resolved', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    const b = await cluster.start('b', { resolver: slowResolver({ live: ['10.0.0.1', 10] }) })
    const joining = b.join(['silent', 'live'], { retry: false })
    await cluster.elapse(400)
    expect(a.members).toHaveLength(2)
    expect(summary(await cluster.finish(joining))).toEqual([
      ['silent', undefined, 'ERR_TIMEOUT'],
      ['live', '10.0.0.1', undefined],
    ])
  })

  it('reports no error for a name that a retry has resolved and joined', async () => {
    await using cluster = new VirtualCluster()
    await cluster.start('a')
    const table = {}
    const b = await cluster.start('b', { resolver: slowResolver(table) })
    const joining = b.join(['seed'])
    await cluster.elapse(10)
    Object.assign(table, { seed: ['10.0.0.1', 10] })
    expect(summary(await cluster.finish(joining))).toEqual([['seed', '10.0.0.1', undefined]])
  })

  it('chooses its own address from all prompt answers together, and considers late ones afterwards', async () => {
    await using cluster = new VirtualCluster()
    const choose = vi.spyOn(OwnAddress.prototype, 'choose')
    onTestFinished(() => choose.mockRestore())
    const resolver = slowResolver({ own: ['10.0.0.1', 100], late: ['10.0.0.8', 400] })
    const a = await cluster.start('a', { resolver })
    await cluster.finish(a.join(['10.0.0.9', 'own', 'late'], { retry: false }))
    expect(choose.mock.calls.flat()).toEqual([['10.0.0.9', '10.0.0.1'], ['10.0.0.8']])
  })

  it('does not join a stranger at a saved address before the join address has resolved', async () => {
    await using cluster = new VirtualCluster()
    await cluster.start('stranger')
    await cluster.start('seed')
    const a = await cluster.start('a', { resolver: slowResolver({ seed: ['10.0.0.2', 400] }) })
    a.internal.restore(['b/10.0.0.1:7946'], { name: 'former' })
    await cluster.finish(a.join(['seed', 'b/10.0.0.1:7946']))
    expect(a.members.map(({ name }) => name)).toEqual(['a', 'seed'])
  })
})

describe('the error of a failed join', () => {
  async function messageFor(addresses: string[], options = {}): Promise<string> {
    await using cluster = new VirtualCluster()
    await cluster.start('a')
    const resolver = tableResolver({ e: ['10.0.0.9'] })
    const b = await cluster.start('b', { resolver, ...options })
    return (await failure('ERR_JOIN', cluster.finish(b.join(addresses, { retry: false })))).message
  }

  it('begins with the address that answered but does not have the key', async () => {
    expect(
      await messageFor(['10.0.0.9', '10.0.0.1:7946'], { secretKey: Buffer.alloc(16) }),
    ).toMatch(/^An address was reached, but the join failed\. 10\.0\.0\.1:7946 /)
  })

  it('says that an address was reached if the merge hook refuses its members', async () => {
    const merge = (): never => {
      throw new Error('not ours')
    }
    expect(await messageFor(['10.0.0.1'], { delegate: { merge } })).toMatch(
      /^An address was reached/,
    )
  })

  it('gives the DNS name of an endpoint that could not be reached', async () => {
    expect(await messageFor(['e'])).toMatch(/^None of the addresses to join could be reached\. e: /)
  })

  it.each(['10.0.0.9:7946', 'nowhere'])('names the address %s once', async (address) => {
    expect((await messageFor([address])).split(address)).toHaveLength(2)
  })
})
