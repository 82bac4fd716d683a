import { describe, expect, it } from 'vitest'
import { type Delegate, type Member, Memberlist, MemoryNetwork } from '../../src/index.ts'
import { bytes, noise, text } from './bytes.ts'
import { failure } from './errors.ts'
import { addressOf, settle, VirtualCluster, view } from './virtual-cluster.ts'

function warningsOf(list: Memberlist): string[] {
  const warnings: string[] = []
  list.on('warning', ({ code, text }) => warnings.push(`${code}: ${text}`))
  return warnings
}

describe("the delegate's user state", () => {
  it('is exchanged in both directions when a member joins, and in every later push/pull', async () => {
    await using cluster = new VirtualCluster()
    const got: string[] = []
    const delegate = (name: string, wait: boolean): Delegate => ({
      localState: (join) => {
        const state = bytes(`${name}'s, join ${join}`)
        return wait ? Promise.resolve(state) : state
      },
      mergeRemoteState: async (state, join) => {
        if (wait) await settle()
        got.push(`${name} got ${text(state)}, join ${join}`)
      },
    })
    const a = await cluster.start('a', { delegate: delegate('a', true) })
    const b = await cluster.start('b', { delegate: delegate('b', false) })
    await cluster.join(b, a)
    expect(got.filter((each) => each.endsWith('join true')).sort()).toEqual([
      "a got b's, join true, join true",
      "b got a's, join true, join true",
    ])
    await cluster.until(() => got.includes("a got b's, join false, join false"))
    await cluster.until(() => got.includes("b got a's, join false, join false"))
  })

  it('is exchanged even if it is large', async () => {
    await using cluster = new VirtualCluster()
    const state = noise(3_000_000)
    let got: Uint8Array | undefined
    const a = await cluster.start('a', { delegate: { localState: () => state } })
    const b = await cluster.start('b', {
      delegate: {
        mergeRemoteState: (remote) => {
          got = remote
        },
      },
    })
    await cluster.join(b, a)
    expect(got && Buffer.compare(got, state)).toBe(0)
  })

  it('is not merged if it is empty', async () => {
    await using cluster = new VirtualCluster()
    let merges = 0
    const delegate = { mergeRemoteState: () => void merges++ }
    const [a, b] = [await cluster.start('a'), await cluster.start('b', { delegate })]
    await cluster.join(b, a)
    expect(merges).toBe(0)
  })

  it.each([
    ['throws', () => Promise.reject(new Error('no state'))],
    ['returns too much', () => new Uint8Array(20 * 1024 * 1024 + 1)],
  ])('is left out, with a warning, if localState %s', async (_what, localState) => {
    await using cluster = new VirtualCluster()
    const [a, b] = [
      await cluster.start('a', { delegate: { localState } }),
      await cluster.start('b'),
    ]
    const warnings = warningsOf(a)
    await cluster.join(b, a)
    expect(a.members).toHaveLength(2)
    expect(warnings).toHaveLength(1)
    expect(warnings[0]).toMatch(/^callback-failed: The delegate's localState failed: /)
  })

  it('does not make the join fail if mergeRemoteState throws', async () => {
    await using cluster = new VirtualCluster()
    const delegate = {
      mergeRemoteState: () => {
        throw new Error('not mine')
      },
    }
    const a = await cluster.start('a', { delegate: { localState: () => bytes('x') } })
    const b = await cluster.start('b', { delegate })
    const warnings = warningsOf(b)
    await cluster.join(b, a)
    expect(b.members).toHaveLength(2)
    expect(warnings).toEqual([
      "callback-failed: The delegate's mergeRemoteState failed: not mine. The member goes on.",
    ])
  })
})

/** Nothing is told but by the push/pull of a join. */
const quiet = {
  gossipIntervalMs: 0,
  probeIntervalMs: 0,
  pushPullIntervalMs: 0,
  reconnectIntervalMs: 0,
}

describe('the merge delegate', () => {
  it("receives the peer's members, and can accept them asynchronously", async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'x'], { meta: bytes('m') })
    const shown: Member[][] = []
    const delegate: Delegate = {
      merge: async (members, join) => {
        expect(join).toBe(true)
        shown.push([...members])
        await settle()
        return true
      },
    }
    const b = await cluster.start('b', { delegate })
    await cluster.join(b, a)
    const [members] = shown
    expect(members.map(({ name, state, meta }) => [name, state, text(meta)]).sort()).toEqual([
      ['a', 'alive', 'm'],
      ['x', 'alive', 'm'],
    ])
    expect(members.every((member) => Object.isFrozen(member))).toBe(true)
    expect(b.members).toHaveLength(3)
  })

  it.each([
    ['returning false', () => false],
    ['returning a reason', () => 'wrong cluster'],
    ['resolving with false', () => Promise.resolve(false)],
    [
      'throwing',
      () => {
        throw new Error('never')
      },
    ],
    ['rejecting', () => Promise.reject(new Error('never'))],
  ])('refuses the whole join by %s', async (_how, merge) => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', quiet)
    const b = await cluster.start('b', { delegate: { merge }, ...quiet })
    const error = await failure('ERR_JOIN', cluster.finish(b.join([addressOf(a)])))
    expect(error.data.outcomes).toMatchObject([{ error: { code: 'ERR_DELEGATE' } }])
    expect(view(b)).toEqual({ b: 'alive' })
    expect(b.stats().rejected.vetoed).toBe(1)
  })

  it('can also refuse an incoming join', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { delegate: { merge: () => false }, ...quiet })
    const b = await cluster.start('b', quiet)
    const warnings = warningsOf(a)
    await cluster.join(b, a)
    expect([view(a), view(b)]).toEqual([{ a: 'alive' }, { a: 'alive', b: 'alive' }])
    expect(warnings).toEqual([
      expect.stringMatching(/^exchange-failed: The merge with .* was refused by the delegate\.$/),
    ])
    expect(a.stats().rejected.vetoed).toBe(1)
  })

  it('is called only for joins, unless mergeWhen is "always"', async () => {
    await using cluster = new VirtualCluster()
    const asked: Record<string, boolean[]> = { a: [], b: [] }
    const delegate = (name: string, mergeWhen: 'join' | 'always'): Delegate => ({
      mergeWhen,
      merge: (_members, join) => {
        asked[name].push(join)
        return true
      },
    })
    const a = await cluster.start('a', { delegate: delegate('a', 'join') })
    const b = await cluster.start('b', { delegate: delegate('b', 'always') })
    await cluster.join(b, a)
    await cluster.until(() => asked.b.includes(false))
    expect(asked.a).toEqual([true])
    expect(asked.b[0]).toBe(true)
  })
})

describe('the alive delegate', () => {
  it('keeps a member out if it forgets to return a boolean', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { delegate: { alive: () => undefined }, ...quiet })
    await cluster.join(await cluster.start('b', quiet), a)
    await cluster.elapse(1_000)
    expect(view(a)).toEqual({ a: 'alive' })
  })

  it('keeps a member out by returning false or by throwing', async () => {
    await using cluster = new VirtualCluster()
    const delegate: Delegate = {
      alive: (member) => {
        if (member.name === 'thrower') throw new Error('what is this')
        return text(member.meta) !== 'foreign'
      },
    }
    const a = await cluster.start('a', { delegate })
    const warnings = warningsOf(a)
    const other = await cluster.start('other', { meta: bytes('foreign') })
    const thrower = await cluster.start('thrower')
    const friend = await cluster.start('friend')
    for (const list of [other, thrower, friend]) await cluster.join(list, a)
    expect(view(a)).toEqual({ a: 'alive', friend: 'alive' })
    expect(a.stats().rejected.vetoed).toBeGreaterThanOrEqual(2)
    expect(warnings).toEqual([
      "callback-failed: The delegate's alive failed: what is this. The member goes on.",
    ])
  })

  it('can answer asynchronously without blocking other members', async () => {
    await using cluster = new VirtualCluster()
    const answers = new Map<string, PromiseWithResolvers<boolean>>()
    const delegate: Delegate = {
      alive: ({ name }) => {
        if (name === 'a' || name === 'd') return true
        const answer = answers.get(name) ?? Promise.withResolvers<boolean>()
        answers.set(name, answer)
        return answer.promise
      },
    }
    const a = await cluster.start('a', { delegate })
    for (const name of ['b', 'c', 'd', 'e']) await cluster.join(await cluster.start(name), a)
    expect(view(a)).toEqual({ a: 'alive', d: 'alive' })
    answers.get('c')?.resolve(true)
    answers.get('b')?.resolve(false)
    answers.get('e')?.reject(new Error('gone'))
    await settle()
    expect(view(a)).toEqual({ a: 'alive', c: 'alive', d: 'alive' })
  })

  it('has no effect if it answers after shutdown', async () => {
    await using cluster = new VirtualCluster()
    const answer = Promise.withResolvers<boolean>()
    const delegate: Delegate = { alive: ({ name }) => (name === 'a' ? true : answer.promise) }
    const a = await cluster.start('a', { delegate })
    await cluster.join(await cluster.start('b'), a)
    await a.shutdown()
    answer.resolve(true)
    await settle()
    expect(view(a)).toEqual({ a: 'alive' })
  })

  it('is not called for a new member while too many earlier calls are still pending', async () => {
    await using cluster = new VirtualCluster()
    const answer = Promise.withResolvers<boolean>()
    const asked: string[] = []
    const delegate: Delegate = {
      alive: ({ name }) => {
        asked.push(name)
        return name === 'b' ? answer.promise : true
      },
    }
    const a = await cluster.start('a', { delegate, handoffQueueDepth: 1 })
    for (const name of ['b', 'c']) await cluster.join(await cluster.start(name), a)
    expect(asked).toContain('b')
    expect(asked).not.toContain('c')
    const { overload, vetoed } = a.stats().rejected
    expect(overload).toBeGreaterThan(0)
    expect(vetoed).toBe(0)
    answer.resolve(true)
    await settle()
    expect(view(a)).toEqual({ a: 'alive', b: 'alive' })
    const joining = await cluster.start('d')
    await cluster.join(joining, a)
    expect(view(a)).toMatchObject({ a: 'alive', b: 'alive', d: 'alive' })
  })

  it('refuses a member if it returns a string instead of a boolean', async () => {
    await using cluster = new VirtualCluster()
    const delegate = { alive: ({ name }: Member) => (name === 'a' ? true : 'no') } as object
    const a = await cluster.start('a', { delegate })
    await cluster.join(await cluster.start('b'), a)
    await settle()
    expect(view(a)).toEqual({ a: 'alive' })
  })
})

describe('the ping delegate', () => {
  it('adds a payload to acks, and receives the payload with the round-trip time', async () => {
    await using cluster = new VirtualCluster()
    const told: [string, number, string][] = []
    const delegate = (name: string): Delegate => ({
      ackPayload: () => bytes(`load of ${name}`),
      pingComplete: (member, roundTripMs, payload) => {
        if (name === 'a') told.push([member.name, roundTripMs, text(payload)])
      },
    })
    const a = await cluster.start('a', { delegate: delegate('a') })
    await cluster.join(await cluster.start('b', { delegate: delegate('b') }), a)
    cluster.network.packetFate = () => 5
    await cluster.until(() => told.some(([, roundTripMs]) => roundTripMs === 10))
    expect(told.at(-1)).toEqual(['b', 10, 'load of b'])
  })

  it('does not prevent the ack if ackPayload throws', async () => {
    await using cluster = new VirtualCluster()
    const delegate: Delegate = {
      ackPayload: () => {
        throw new Error('broken')
      },
      pingComplete: () => {
        throw new Error('broken too')
      },
    }
    const a = await cluster.start('a', { delegate })
    const b = await cluster.start('b', { delegate })
    // Before they join: each warning is given once in half a minute, and both are wanted.
    const warnings = warningsOf(b)
    await cluster.join(b, a)
    expect((await cluster.finish(a.ping('b'))).payload).toHaveLength(0)
    await cluster.until(() => warnings.length === 2)
    expect(warnings.map((warning) => warning.split(' failed')[0]).sort()).toEqual([
      "callback-failed: The delegate's ackPayload",
      "callback-failed: The delegate's pingComplete",
    ])
  })

  it('can turn off the TCP fallback ping for individual members', async () => {
    await using cluster = new VirtualCluster()
    const asked: string[] = []
    const disableTcpPingsFor = (name: string): boolean => {
      asked.push(name)
      return name === 'b'
    }
    const off = { pushPullIntervalMs: 0, reconnectIntervalMs: 0 }
    const a = await cluster.start('a', { delegate: { disableTcpPingsFor }, ...off })
    await cluster.join(await cluster.start('b', off), a)
    // Otherwise c would relay probes to b over TCP.
    await cluster.join(await cluster.start('c', { delegate: { disableTcpPingsFor }, ...off }), a)
    cluster.network.packetFate = () => 'lost'
    // b refutes over TCP, so its state at any one moment says nothing.
    const suspected = new Set<string>()
    a.on('suspect', ({ member }) => suspected.add(member.name))
    await cluster.until(() => asked.includes('b') && asked.includes('c'))
    await cluster.until(() => view(a).b === 'failed')
    expect(a.stats().protocol.streamPings).toBeGreaterThan(0)
    expect([...suspected]).toEqual(['b'])
    expect(view(a)).toMatchObject({ c: 'alive' })
  })
})

describe('the nodeMeta delegate', () => {
  const create = (delegate: Delegate, meta?: Uint8Array): Promise<Memberlist> =>
    new MemoryNetwork()
      .transport({ host: '10.0.0.1', port: 1 })
      .then((transport) =>
        Memberlist.create({ name: 'a', transport, delegate, ...(meta && { meta }) }),
      )

  it('supplies the metadata at startup, and may return a promise', async () => {
    for (const nodeMeta of [
      (limit: number) => bytes(`up to ${limit}`),
      async (limit: number) => bytes(`up to ${limit}`),
    ]) {
      await using list = await create({ nodeMeta })
      expect(text(list.local.meta)).toBe('up to 512')
    }
  })

  it('is not called if the option meta is given', async () => {
    await using list = await create({ nodeMeta: () => bytes('asked') }, bytes('given'))
    expect(text(list.local.meta)).toBe('given')
  })

  it('makes create() fail if it throws or returns invalid metadata', async () => {
    const thrown = await failure(
      'ERR_DELEGATE',
      create({ nodeMeta: () => Promise.reject(Error('x')) }),
    )
    expect(thrown.cause).toEqual(new Error('x'))
    await failure('ERR_TOO_LARGE', create({ nodeMeta: () => new Uint8Array(513) }))
    await failure('ERR_CONFIG', create({ nodeMeta: () => undefined } as object))
  })
})
