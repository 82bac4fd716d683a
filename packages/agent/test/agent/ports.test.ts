import { MemberlistError } from '@hearsay/memberlist'
import { describe, expect, test } from 'vitest'
import { place } from '../../src/daemon/network/ports.ts'

const taken = (port: number) => new MemberlistError('ERR_ADDRESS_IN_USE', `${port} is taken`)

/** Opens ports that are not among the taken ones. */
function opener(...takenPorts: number[]) {
  const tried: number[] = []
  const open = async (port: number) => {
    tried.push(port)
    if (takenPorts.includes(port)) throw taken(port)
    return port
  }
  return { tried, open }
}

describe('Choosing a port', () => {
  test('uses the default port if it is free', async () => {
    expect(await place(undefined, 7_946, opener().open)).toBe(7_946)
  })

  test('uses the next free port if the default is taken', async () => {
    const { open, tried } = opener(7_946, 7_947)
    expect(await place(undefined, 7_946, open)).toBe(7_948)
    expect(tried).toEqual([7_946, 7_947, 7_948])
  })

  test('lets the operating system pick a port if 64 consecutive ports are taken', async () => {
    const all = Array.from({ length: 64 }, (_, index) => 7_946 + index)
    expect(await place(undefined, 7_946, opener(...all).open)).toBe(0)
  })

  test('fails instead of trying other ports if an explicitly given port is taken', async () => {
    const { open, tried } = opener(5_000)
    await expect(place(5_000, 7_946, open)).rejects.toThrow('5000 is taken')
    expect(tried).toEqual([5_000])
  })

  test('does not try other ports after an error other than ERR_ADDRESS_IN_USE', async () => {
    const open = async () => {
      throw new MemberlistError('ERR_BIND', 'no such address')
    }
    await expect(place(undefined, 7_946, open)).rejects.toThrow('no such address')
  })
})
