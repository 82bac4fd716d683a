import dns from 'node:dns/promises'
import { syncBuiltinESMExports } from 'node:module'
import { isLoopback } from '@hearsay/input'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { joinCluster } from '../../src/index.ts'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

function resolveTo(...addresses: string[]) {
  const lookup = vi.spyOn(dns, 'lookup')
  if (addresses.length === 0) lookup.mockRejectedValue(new Error('ENOTFOUND'))
  else lookup.mockResolvedValue(addresses.map((address) => ({ address, family: 4 })) as never)
  syncBuiltinESMExports()
  return lookup
}

describe('isLoopback', () => {
  it.each(['127.0.0.1', '127.1', '127.0.1.1:7946', 'localhost:1', '::1', '[::1]:7946'])(
    'is true for %s',
    (address) => expect(isLoopback(address)).toBe(true),
  )
  it.each(['127.example.test', '127.0.0.1.example.test:1', '127.0.0.1/10.0.0.5', '::12'])(
    'is false for %s',
    (address) => expect(isLoopback(address)).toBe(false),
  )
})

describe('joinCluster without a key', () => {
  const options = { app: 'shop', logger: false, signals: false, thread: false } as const

  it.each([[['192.0.2.1']], [['127.0.0.1', '192.0.2.1']], [[]]])(
    'refuses to listen on 127.example.test if the name resolves to %j',
    async (addresses) => {
      resolveTo(...addresses)
      const joining = joinCluster({ ...options, join: [], bind: { host: '127.example.test' } })
      await expect(joining).rejects.toThrow('127.example.test is not a loopback address')
    },
  )

  it('accepts a join address that begins with 127 and resolves to a loopback address', async () => {
    const lookup = resolveTo('127.0.0.1')
    const join = ['127.0.0.1/127.0.0.1:1']
    const cluster = await joinCluster({ ...options, join, bind: { port: 0 } })
    await cluster.leave()
    expect(lookup).toHaveBeenCalledWith('127.0.0.1', { all: true })
  })
})
