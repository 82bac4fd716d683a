import { hostname } from 'node:os'
import { describe, expect, it, vi } from 'vitest'
import {
  type JoinResult,
  Memberlist,
  type MemberlistError,
  type MemberlistOptions,
  MemoryNetwork,
  UdpTcpTransport,
} from '../../src/index.ts'
import { bytes } from './bytes.ts'
import { failure } from './errors.ts'
import { runProgram } from './programs.ts'

const loopback = { host: '127.0.0.1', port: 0 }

function create(options: MemberlistOptions = {}): Promise<Memberlist> {
  return Memberlist.create({ name: 'a', bind: loopback, ...options })
}

describe('a new member', () => {
  it('cannot be created with the `new` operator, and the error points to Memberlist.create', () => {
    expect(() => new Memberlist({ bind: loopback })).toThrow('Memberlist.create')
  })

  it('binds one port for packets and streams, and reports that port', async () => {
    await using list = await create()
    expect(list.bound).toEqual({ host: '127.0.0.1', port: list.local.port })
    expect(list.bound.port).toBeGreaterThan(0)
    expect(list.members).toEqual([list.local])
    expect(list.local).toMatchObject({ name: 'a', state: 'alive', local: true })
    expect(list.health).toBe(0)
  })

  it('uses the given settings, and defaults for the rest', async () => {
    await using list = await create({ probeIntervalMs: 700 })
    expect(list.settings).toMatchObject({
      probeIntervalMs: 700,
      gossipNodes: 3,
      pushPullIntervalMs: 30_000,
    })
  })

  it('is named after the host and port by default, so that names on one host differ', async () => {
    await using one = await Memberlist.create({ bind: loopback })
    await using other = await Memberlist.create({ bind: loopback })
    expect(one.local.name).toBe(`${hostname()}-${one.bound.port}`)
    expect(other.local.name).not.toBe(one.local.name)
  })

  it('binds the next free port by default, but still dials the default port when a join address has no port', {
    tags: 'slow',
  }, async () => {
    const bind = { host: '127.0.0.1' }
    await using one = await Memberlist.create({ bind })
    await using other = await Memberlist.create({ bind })
    expect(other.bound.port).toBeGreaterThan(one.bound.port)
    expect(one.bound.port).toBeGreaterThanOrEqual(7946)
    // Whoever has that port on this machine may not be one of ours.
    const { outcomes } = await other
      .join(['127.0.0.1'])
      .catch(({ data }: MemberlistError) => data as unknown as JoinResult)
    expect(outcomes[0].resolved).toEqual({ host: '127.0.0.1', port: 7946 })
  })

  it('advertises the address that is given in the `advertise` option', async () => {
    await using list = await create({ advertise: { host: '192.0.2.7', port: 4_000 } })
    expect(list.local).toMatchObject({ host: '192.0.2.7', port: 4_000 })
    await using half = await create({ advertise: { host: '2001:DB8::7' } })
    expect(half.local).toMatchObject({ host: '2001:db8::7', port: half.bound.port })
  })

  it('starts with a higher incarnation than any earlier member of the same name', async () => {
    const lives: number[] = []
    for (const seconds of [0, 1]) {
      vi.useFakeTimers({ toFake: ['Date'], now: Date.UTC(2030, 0, 1, 0, 0, seconds) })
      await using list = await create()
      lives.push(list.local.incarnation)
      vi.useRealTimers()
    }
    expect(lives[1]).toBeGreaterThan(lives[0])
    expect(lives[1]).toBeLessThan(2 ** 31)
  })

  it('is shut down at the end of an `await using` scope', async () => {
    let port = 0
    {
      await using list = await create()
      port = list.bound.port
    }
    await using again = await create({ bind: { host: '127.0.0.1', port } })
    expect(again.bound.port).toBe(port)
  })
})

describe('a member that cannot start', () => {
  it('reports that its port is taken', async () => {
    await using list = await create()
    const error = await failure('ERR_ADDRESS_IN_USE', create({ bind: list.bound }))
    expect(error.data).toMatchObject({ host: '127.0.0.1', port: list.bound.port })
  })

  it('reports that its bind address does not belong to this machine', async () => {
    await failure('ERR_BIND', create({ bind: { host: '192.0.2.1', port: 0 } }))
  })

  it('leaves no handle open, so the process exits by itself', async () => {
    const program = runProgram('failed-starts.ts')
    expect(await program.ended).toBe(0)
    expect(program.lines).toEqual([
      'ERR_CONFIG',
      'ERR_KEY',
      'ERR_ADDRESS',
      'ERR_BIND',
      'ERR_DELEGATE',
      'ERR_TOO_LARGE',
      'ERR_ADDRESS_IN_USE',
      'TypeError',
      'ERR_JOIN',
    ])
  })

  it.each([
    ['hook fails', () => Promise.reject(new Error('x')), 'ERR_DELEGATE'],
    ['is too large', () => new Uint8Array(513), 'ERR_TOO_LARGE'],
  ] as const)('opens no socket when its metadata %s', async (_why, nodeMeta, code) => {
    const open = vi.spyOn(UdpTcpTransport, 'open')
    await failure(code, create({ delegate: { nodeMeta } }))
    expect(open).not.toHaveBeenCalled()
    open.mockRestore()
  })

  it('releases its sockets and timers if the last step of startup fails', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const transport = await new MemoryNetwork().transport({ host: '10.0.0.1', port: 1 })
    const disposed = vi.spyOn(transport, 'close')
    transport.start = () => {
      throw new Error('started already')
    }
    await expect(create({ transport })).rejects.toThrow('started already')
    expect(disposed).toHaveBeenCalledTimes(1)
    expect(vi.getTimerCount()).toBe(0)
    vi.useRealTimers()
  })

  it('reports the original error even if the cleanup fails too', async () => {
    const transport = await new MemoryNetwork().transport({ host: '10.0.0.1', port: 1 })
    transport[Symbol.asyncDispose] = () => Promise.reject(new Error('cannot close'))
    await failure('ERR_CONFIG', create({ transport, probeTimeoutMs: 0 }))
  })
})

describe('a member that is bound to all addresses', () => {
  it('recognizes itself at any of its addresses', async () => {
    // A machine with only loopback has no address that the member would choose by itself.
    const advertise = { host: '127.0.0.2' }
    await using list = await create({ bind: { host: '0.0.0.0', port: 0 }, advertise })
    const { joined, outcomes } = await list.join([`127.0.0.1:${list.bound.port}`])
    expect(joined).toBe(0)
    expect(outcomes).toMatchObject([{ local: true, error: undefined }])
  })
})

describe('two members on real sockets', () => {
  it('join, exchange messages and leave', { tags: 'slow' }, async () => {
    await using a = await create({ name: 'a' })
    await using b = await create({ name: 'b' })
    const heard = new Promise<string>((resolve) => {
      a.on('message', (event) => resolve(new TextDecoder().decode(event.bytes)))
    })
    const { joined } = await b.join([`127.0.0.1:${a.bound.port}`])
    expect(joined).toBe(1)
    await b.send('a', bytes('hello'))
    expect(await heard).toBe('hello')
  })
})
