import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { advertiseHost, hostTowards, ownAddresses } from '../../src/transport/advertise.ts'
import { unreachableError } from '../../src/transport/errors.ts'

const noDescriptor = Object.assign(new Error('too many open files'), { code: 'EMFILE' })

describe('a member without a free file descriptor', () => {
  it('chooses its address from the interfaces that it last saw', async () => {
    const listing = vi.spyOn(os, 'networkInterfaces').mockImplementation(() => {
      throw noDescriptor
    })
    listing.mockReturnValueOnce({ eth0: [{ address: '10.0.0.5', internal: false }] })
    syncBuiltinESMExports()
    onTestFinished(() => {
      listing.mockRestore()
      syncBuiltinESMExports()
      ownAddresses()
    })
    ownAddresses()
    expect(advertiseHost('0.0.0.0')).toBe('10.0.0.5')
    expect(await hostTowards(['10.0.0.5'], '0.0.0.0', '10.9.9.9')).toBe('10.0.0.5')
  })

  it('names that cause when it cannot connect', () => {
    const { message } = unreachableError({ host: '10.0.0.6', port: 7946 }, noDescriptor)
    expect(message).toContain('This process has no free file descriptor')
  })
})
