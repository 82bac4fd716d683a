import { expect, it } from 'vitest'
import { decodeKey, keyBytes, keyId, keyReading } from '../../src/wire/secret-key.ts'

const hexOf = (length: number) => 'aB'.repeat(length)

it.each([24, 32])('the library reads a key of %i bytes in hexadecimal', (length) => {
  expect(keyBytes(hexOf(length))).toEqual(Buffer.alloc(length, 0xab))
})

it('the library refuses a key with two readings, and names the remedy', () => {
  expect(() => keyBytes(hexOf(16))).toThrow("Buffer.from(key, 'hex')")
})

it('the library refuses a passphrase that is valid base64url', () => {
  expect(() => keyBytes('correct-horse-battery-staple-123')).toThrow('must be 16, 24 or 32 bytes')
})

it('keyReading names the reading of a key that had two', () => {
  expect(keyReading([keyId(decodeKey(hexOf(16)))])).toContain('read as 16 bytes here')
})

it('keyReading is silent about a key that had one reading', () => {
  expect(keyReading([keyId(decodeKey(hexOf(32)))])).toBe('')
})
