import { crc32 as crc32OfZlib } from 'node:zlib'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { crc32 } from '../../src/wire/checksum.ts'

describe('crc32', () => {
  it('returns the standard check value for "123456789", and 0 for no bytes', () => {
    expect(crc32(Buffer.from('123456789')).toString(16)).toBe('cbf43926')
    expect(crc32(new Uint8Array(0))).toBe(0)
  })

  it('agrees with zlib for any range of bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 400, size: 'max' }), fc.nat(20), (bytes, start) => {
        const from = Math.min(start, bytes.length)
        expect(crc32(bytes, from)).toBe(crc32OfZlib(bytes.subarray(from)))
        const to = bytes.length - Math.min(start, bytes.length - from)
        expect(crc32(bytes, from, to)).toBe(crc32OfZlib(bytes.subarray(from, to)))
      }),
      { numRuns: 300 },
    )
  })

  it('agrees with zlib at every length, also when it continues an earlier checksum', () => {
    const all = Uint8Array.from({ length: 300 }, (_, at) => Math.imul(at, 0x9e3779b1) >>> 24)
    for (let length = 4; length <= all.length; length++) {
      const bytes = all.subarray(0, length)
      expect(crc32(all, 0, length)).toBe(crc32OfZlib(bytes))
      expect(crc32(all, 4, length, 0xfedcba98)).toBe(crc32OfZlib(bytes.subarray(4), 0xfedcba98))
    }
  })
})
