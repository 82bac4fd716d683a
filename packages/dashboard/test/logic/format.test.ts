import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { bytesOfHex, hexDump, shownBytes, textOf } from '../../src/logic/bytes.ts'
import {
  formatAddress,
  formatBytes,
  formatCountdown,
  formatMoment,
} from '../../src/logic/format.ts'
import { metadataLine, pairsOf } from '../../src/logic/metadata.ts'

describe('number formatting', () => {
  it.each([
    [0, '0 B'],
    [999, '999 B'],
    [1_000, '1.00 kB'],
    [1_234, '1.23 kB'],
    [999_600, '1.00 MB'],
    [16_777_216, '16.8 MB'],
  ])('formats %i bytes as %s', (bytes, text) => {
    expect(formatBytes(bytes).replace(/^1 /, '1.00 ')).toBe(text)
  })

  it('never shows a countdown below zero', () => {
    expect([formatCountdown(1_234), formatCountdown(-1)]).toEqual(['1.2 s', '0.0 s'])
  })

  it('puts IPv6 addresses in brackets', () => {
    expect([formatAddress('10.0.0.1', 1), formatAddress('::1', 2)]).toEqual([
      '10.0.0.1:1',
      '[::1]:2',
    ])
  })
})

describe('byte formatting', () => {
  it('decodes bytes as text only if they are valid UTF-8', () => {
    const bytes = (text: string) => new TextEncoder().encode(text)
    expect(textOf(bytes('größe\n\t1'))).toBe('größe\n\t1')
    expect(textOf(bytes('a\u0000b'))).toBe('a\u0000b')
    expect(textOf(bytes('\ufeffa'))).toBe('\ufeffa')
    expect(textOf(Uint8Array.of(0xff))).toBeUndefined()
  })

  it('makes a hex dump with sixteen bytes to a line, up to a limit', () => {
    const bytes = Uint8Array.from({ length: 40 }, (_, index) => index + 60)
    expect(hexDump(bytes, 18)).toBe(
      [
        '000000  3c 3d 3e 3f 40 41 42 43 44 45 46 47 48 49 4a 4b  <=>?@ABCDEFGHIJK',
        `000010  4c 4d${' '.repeat(42)}  LM`,
      ].join('\n'),
    )
  })

  it('parses hexadecimal, and returns undefined for invalid input', () => {
    expect(bytesOfHex('0xDE ad')).toEqual(Uint8Array.of(0xde, 0xad))
    expect([bytesOfHex('abc'), bytesOfHex('zz')]).toEqual([undefined, undefined])
  })

  it('parses metadata in JSON or name=value form into pairs, and leaves other metadata unchanged', () => {
    expect(pairsOf('{"role":"db","n":1}')).toEqual([
      ['role', 'db'],
      ['n', '1'],
    ])
    expect(pairsOf('a=b, c=d=e')).toEqual([
      ['a', 'b'],
      ['c', 'd=e'],
    ])
    expect([pairsOf('just words'), pairsOf('{broken'), pairsOf('')]).toEqual(
      Array(3).fill(undefined),
    )
    expect(metadataLine({ text: '{"role":"db"}' })).toBe('role=db')
    expect(metadataLine({ base64: '/w==' })).toBe('0xff')
    expect(shownBytes({ text: 'x' })).toBe('x')
  })
})

describe('formatMoment', () => {
  it('includes the date only if the time is not today', () => {
    vi.useFakeTimers({ now: new Date(2026, 11, 24, 3, 5), toFake: ['Date'] })
    onTestFinished(() => void vi.useRealTimers())
    const today = new Date(2026, 11, 24, 3, 4, 5, 67).getTime()
    const yesterday = new Date(2026, 11, 23, 23, 50, 4).getTime()
    expect(formatMoment(today, 'en', true)).toBe('03:04:05.067')
    expect(formatMoment(yesterday, 'en', true)).toBe('Dec 23 23:50:04')
    expect(formatMoment(yesterday, 'zh', true)).toBe('12月23日 23:50:04')
  })
})
