import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Networks } from '../../src/transport/networks.ts'
import { bytesFromHost, hostFromBytes } from '../../src/wire/host.ts'

describe('the allow list', () => {
  it('allows nothing when it is empty', () => {
    expect(new Networks([]).has('127.0.0.1')).toBe(false)
  })

  it.each([
    ['10.0.0.0/8', '10.255.0.1', true],
    ['10.0.0.0/8', '11.0.0.0', false],
    ['10.1.2.3/8', '10.9.9.9', true],
    ['10.0.0.0/9', '10.127.255.255', true],
    ['10.0.0.0/9', '10.128.0.0', false],
    ['10.0.0.1/32', '10.0.0.1', true],
    ['10.0.0.1/32', '10.0.0.2', false],
    ['0.0.0.0/0', '203.0.113.1', true],
    ['0.0.0.0/0', 'fd00::1', false],
    ['::/0', '10.0.0.1', false],
    ['::/0', 'fd00::1', true],
    ['fd00::/8', 'fdff::1', true],
    ['fd00::/8', 'fe00::1', false],
    ['fe80::/10', 'fe80::1%eth0', true],
    ['10.0.0.0/8', '10.0.0.1%eth0', false],
    ['10.0.0.0/8', '::ffff:10.0.0.1%eth0', false],
    ['10.0.0.0/8', '10.0.0.1%eth0:1', false],
    ['fe80::/10', 'fe80::1%br_lan', true],
    ['::ffff:10.0.0.0/104', '10.2.3.4', true],
    ['::ffff:10.0.0.0/104', '11.2.3.4', false],
  ])('with only the network %s makes has(%s) return %s', (network, host, expected) => {
    expect(new Networks([network]).has(host)).toBe(expected)
  })

  it('matches an IPv4 address in both plain and IPv6-mapped form', () => {
    const list = new Networks(['10.0.0.0/8'])
    expect(list.has('::ffff:10.0.0.1')).toBe(true)
    expect(list.has('::ffff:11.0.0.1')).toBe(false)
  })

  it.each(['', 'a name', '1.2.3', '10.0.0.0/8'])(
    'does not match the invalid address "%s"',
    (host) => {
      expect(new Networks(['0.0.0.0/0', '::/0']).has(host)).toBe(false)
    },
  )

  it("matches every address that shares the network's prefix", {
    tags: 'slow',
  }, async () => {
    const network = fc.oneof(
      fc.tuple(fc.ipV4(), fc.integer({ min: 0, max: 32 })),
      fc.tuple(
        // An address that maps IPv4 belongs to a network of IPv4.
        fc.ipV6().filter((host) => !host.startsWith('::') && !host.startsWith('0:')),
        fc.integer({ min: 0, max: 128 }),
      ),
    )
    await fc.assert(
      fc.property(network, fc.nat(128), ([host, prefix], flipped) => {
        const bytes = bytesFromHost(host) ?? new Uint8Array()
        const bit = flipped % (bytes.length * 8)
        bytes[bit >> 3] ^= 0x80 >> (bit & 7)
        expect(new Networks([`${host}/${prefix}`]).has(hostFromBytes(bytes))).toBe(bit >= prefix)
      }),
      { numRuns: 500 },
    )
  })

  it.each([
    '',
    '10.0.0.0',
    '10.0.0.0/',
    '10.0.0.0/33',
    '10.0.0.0/-1',
    'fd00::/129',
    '::ffff:10.0.0.0/95',
    'x/8',
    '10.0.0.0/08',
  ])('refuses the invalid network "%s", and quotes it in the error', (value) => {
    expect(() => new Networks([value])).toThrow(
      expect.objectContaining({ code: 'ERR_CONFIG', data: { value } }) as Error,
    )
  })
})
