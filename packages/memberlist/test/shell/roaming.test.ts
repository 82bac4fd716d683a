import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Memberlist, MemoryNetwork } from '../../src/index.ts'

const BRIDGE = '172.17.0.1'

it.each([
  ['its former address', '10.0.0.5'],
  ['a new address', '10.0.0.6'],
])(
  "a member that tracks its machine's address switches to %s when the network returns, even if it has just joined a member on another host",
  async (_which, address) => {
    const interfaces = vi.spyOn(os, 'networkInterfaces')
    const connect = (...addresses: string[]): void => {
      const eth0 = addresses.map((each) => ({ address: each }))
      interfaces.mockReturnValue({ eth0, docker0: [{ address: BRIDGE }] })
    }
    syncBuiltinESMExports()
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const network = new MemoryNetwork()
    const create = async (host: string): Promise<Memberlist> => {
      const transport = await network.transport({ host, port: 7946 })
      const list = await Memberlist.create({ name: host, transport, probeIntervalMs: 0 })
      onTestFinished(() => list.shutdown())
      return list
    }
    onTestFinished(() => {
      vi.useRealTimers()
      interfaces.mockRestore()
      syncBuiltinESMExports()
    })
    connect('10.0.0.5')
    const member = await create('0.0.0.0')
    await create('127.0.0.2')
    member.internal.roam()

    connect()
    vi.advanceTimersByTime(500)
    expect(member.local.host).toBe(BRIDGE)

    connect(address)
    await member.join(['127.0.0.2:7946'])
    expect(member.members).toHaveLength(2)
    vi.advanceTimersByTime(1_000)
    expect(member.local.host).toBe(address)

    connect()
    vi.advanceTimersByTime(1_000)
    expect(member.local.host).toBe(address)
  },
)
