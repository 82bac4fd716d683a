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

describe('A port', () => {
  test('that is free is the default one', async () => {
    expect(await place(undefined, 7_946, opener().open)).toBe(7_946)
  })

  test('that is taken is replaced by the next free one', async () => {
    const { open, tried } = opener(7_946, 7_947)
    expect(await place(undefined, 7_946, open)).toBe(7_948)
    expect(tried).toEqual([7_946, 7_947, 7_948])
  })

  test('is any free one when all near the default one are taken', async () => {
    const all = Array.from({ length: 64 }, (_, index) => 7_946 + index)
    expect(await place(undefined, 7_946, opener(...all).open)).toBe(0)
  })

  test('that was given is not replaced', async () => {
    const { open, tried } = opener(5_000)
    await expect(place(5_000, 7_946, open)).rejects.toThrow('5000 is taken')
    expect(tried).toEqual([5_000])
  })

  test('is not looked for when something else is wrong', async () => {
    const open = async () => {
      throw new MemberlistError('ERR_BIND', 'no such address')
    }
    await expect(place(undefined, 7_946, open)).rejects.toThrow('no such address')
  })
})
