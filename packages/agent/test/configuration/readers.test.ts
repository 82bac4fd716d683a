import { describe, expect, test } from 'vitest'
import { readAddress, readJoinAddress } from '../../src/configuration/address.ts'
import { readMetadata } from '../../src/configuration/agent-flags.ts'
import { readBaseUrl } from '../../src/configuration/common-flags.ts'
import { readDuration } from '../../src/configuration/duration.ts'
import { keyId, readKey } from '../../src/configuration/key.ts'
import { Refusal } from '../../src/configuration/refusal.ts'

describe('An address', () => {
  test.each([
    ['10.0.0.5', { host: '10.0.0.5', port: undefined }],
    ['10.0.0.5:0', { host: '10.0.0.5', port: 0 }],
    ['10.0.0.5:65535', { host: '10.0.0.5', port: 65_535 }],
    ['::1', { host: '::1', port: undefined }],
    ['[::1]', { host: '::1', port: undefined }],
    ['[fe80::1]:7946', { host: 'fe80::1', port: 7_946 }],
    ['[10.0.0.5]:1', { host: '10.0.0.5', port: 1 }],
    ['db-3.example.net:80', { host: 'db-3.example.net', port: 80 }],
  ])('such as %s is split into host and port', (text, expected) => {
    expect(readAddress(text)).toEqual(expected)
  })

  test.each([
    '',
    ':80',
    'a:b',
    '10.0.0.5:',
    '10.0.0.5:65536',
    '10.0.0.5:-1',
    '10.0.0.5:1e3',
    '999.1.1.1',
    '10.0.0',
    '[::1',
    '::1]:7946',
    'a b',
    'http://a',
    'a/b',
    `${'a'.repeat(64)}.net`,
  ])('is rejected if it is written as "%s"', (text) => {
    expect(() => readAddress(text)).toThrow(Refusal)
  })

  test.each(['db-3', 'db-3/10.0.0.2:7946', '[::1]:7946', 'a/[::1]', '_gossip._tcp.example.net'])(
    'such as %s is valid for --join',
    (text) => {
      expect(readJoinAddress(text)).toBe(text)
    },
  )

  test.each(['', '/10.0.0.1', 'a/', '10.0.0.1:0', '10.0.0.1:99999', 'a:b:c'])(
    'such as "%s" is invalid for --join',
    (text) => {
      expect(() => readJoinAddress(text)).toThrow(Refusal)
    },
  )
})

describe('The --http address of a client', () => {
  test.each([
    ['127.0.0.1', 'http://127.0.0.1:4001'],
    ['[::1]:5000', 'http://[::1]:5000'],
    ['0.0.0.0:5000', 'http://127.0.0.1:5000'],
    ['[::]:5000', 'http://[::1]:5000'],
    ['https://ops.example.net/hearsay/', 'https://ops.example.net/hearsay'],
    ['http://127.0.0.1:4001', 'http://127.0.0.1:4001'],
  ])('is expanded from %s to the base URL %s', (text, expected) => {
    expect(readBaseUrl(text)).toBe(expected)
  })

  test.each(['http://', 'http://a?b', '127.0.0.1:0', 'ftp://a'])(
    'is rejected if it is written as %s',
    (text) => {
      expect(() => readBaseUrl(text)).toThrow(Refusal)
    },
  )
})

describe('A duration', () => {
  const read = readDuration(10, 3_600_000)

  test.each([
    ['250ms', 250],
    ['1.5s', 1_500],
    ['2m', 120_000],
    ['1h', 3_600_000],
  ])('written as %s is parsed as %d milliseconds', (text, expected) => {
    expect(read(text)).toBe(expected)
  })

  test.each(['', 's', '5 s', '-1s', '9ms', '3600001ms', '1d', '1e3'])(
    'is rejected if it is written as "%s"',
    (text) => {
      expect(() => read(text)).toThrow('a time from 10 ms to 1 h')
    },
  )

  test.each(['60', '0', '1.5'])('such as "%s" is rejected with a hint to add a unit', (text) => {
    expect(() => read(text)).toThrow(`write ${text}s for seconds or ${text}ms for milliseconds`)
  })
})

describe('A gossip key', () => {
  test.each([16, 24, 32])('of %d bytes is read from base64 and from hexadecimal', (length) => {
    const key = Buffer.from(Array.from({ length }, (_, index) => (index * 37 + 200) & 0xff))
    expect(Buffer.from(readKey(key.toString('base64')))).toEqual(key)
    expect(Buffer.from(readKey(key.toString('hex')))).toEqual(key)
    expect(Buffer.from(readKey(key.toString('base64url')))).toEqual(key)
  })

  test.each(['', 'abc', 'AAAAAAAAAAAAAAAAAAAA', 'not base64!', 'ab'.repeat(20)])(
    'with the invalid value "%s" is rejected, and the error message does not reveal the value',
    (text) => {
      let refusal: unknown
      try {
        readKey(text)
      } catch (error) {
        refusal = error
      }
      expect(refusal).toBeInstanceOf(Refusal)
      const { code, got = '', takes } = refusal as Refusal
      expect(code).toBe('ERR_KEY')
      expect(takes).toContain('16, 24 or 32 bytes')
      if (text !== '') expect(got).not.toContain(text)
    },
  )

  test('is identified by a truncated SHA-256 hash', () => {
    expect(keyId(new Uint8Array(16))).toBe('374708fff7719dd5')
  })
})

describe('Metadata', () => {
  const text = (...given: string[]) => new TextDecoder().decode(readMetadata(given))

  test('that is given as a single plain value is used unchanged', () => {
    expect(text('rack 7')).toBe('rack 7')
    expect(text('{"a":"b=c"}')).toBe('{"a":"b=c"}')
    expect(text('')).toBe('')
  })

  test('that is given as KEY=VALUE pairs becomes a JSON object', () => {
    expect(text('role=api')).toBe('{"role":"api"}')
    expect(text('role=api', 'zone=a=b')).toBe('{"role":"api","zone":"a=b"}')
    expect(text('__proto__=x')).toBe('{"__proto__":"x"}')
  })

  test('is rejected if a plain value is combined with other values', () => {
    expect(() => text('plain', 'role=api')).toThrow(Refusal)
    expect(() => text('plain', 'other')).toThrow(Refusal)
  })

  test('is at most 512 bytes', () => {
    expect(text('x'.repeat(512))).toHaveLength(512)
    expect(() => text('ä'.repeat(257))).toThrow(Refusal)
  })
})
