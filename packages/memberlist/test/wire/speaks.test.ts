import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { joinMeta, splitMeta } from '../../src/wire/speaks.ts'

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const bytes = (text: string): Uint8Array => Buffer.from(text, 'hex')

describe('the list of supported protocols that a member appends to its metadata', () => {
  it('contains flags, link versions, the link port, its length and a marker', () => {
    expect(hex(joinMeta(bytes('61'), { map: true, links: undefined }))).toBe(
      '61060000' + '0004f5686c',
    )
    const links = { port: 8946, lowest: 1, highest: 2, isStuck: true }
    expect(hex(joinMeta(bytes('61'), { map: false, links }))).toBe('61011222f2' + '04f5686c')
  })

  it("says how the member uses its lease store, and includes the store's identifying tag only if there is room", () => {
    const links = { port: 8946, lowest: 1, highest: 2, storeUse: 3, storeTag: 0xabcd }
    expect(hex(joinMeta(bytes('61'), { map: false, links }, 11))).toBe('61abcd381222f206f5686c')
    expect(hex(joinMeta(bytes('61'), { map: false, links }, 10))).toBe('61301222f204f5686c')
  })

  it('puts the state of the map in front of the store tag, if there is room', () => {
    const links = { port: 8946, lowest: 1, highest: 2, storeUse: 3, storeTag: 0xabcd }
    const speaks = { map: true, isMapInMemory: true, isMapEmpty: true, links }
    expect(hex(joinMeta(bytes('61'), speaks, 12))).toBe('6103abcd3e1222f207f5686c')
    expect(splitMeta(bytes('6103abcd3e1222f207f5686c')).speaks).toMatchObject(speaks)
    expect(hex(joinMeta(bytes('61'), speaks, 11))).toBe('61abcd3e1222f206f5686c')
  })

  it('needs no further byte to say that the store answers about conditional writes', () => {
    const speaks = { map: true, answersConditions: true }
    expect(hex(joinMeta(bytes('61'), speaks))).toBe('610200000004f5686c')
    expect(splitMeta(bytes('610200000004f5686c')).speaks).toMatchObject(speaks)
  })

  it("starts with Serf's empty tag list if the application set no metadata", () => {
    expect(hex(joinMeta(bytes(''), { map: true, links: undefined }))).toBe(
      'ff80' + '0600000006f5686c',
    )
  })

  it('is omitted if the member has no extra protocols', () => {
    expect(hex(joinMeta(bytes('6162'), undefined))).toBe('6162')
  })

  it("is separated from the application's metadata correctly, whatever that metadata contains", async () => {
    const version = fc.integer({ min: 0, max: 15 })
    const links = fc.record({
      port: fc.integer({ min: 1, max: 65_535 }),
      lowest: version,
      highest: version,
      isStuck: fc.boolean(),
      storeUse: fc.integer({ min: 1, max: 15 }),
      storeTag: fc.integer({ min: 0, max: 65_535 }),
    })
    const speaks = fc.option(
      fc.record({ map: fc.boolean(), links: fc.option(links, { nil: undefined }) }),
      { nil: undefined },
    )
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 504 }), speaks, (meta, given) => {
        const whole = joinMeta(meta, given)
        if (given === undefined) expect(whole).toEqual(meta)
        else expect(splitMeta(whole)).toEqual({ meta, speaks: given })
      }),
    )
  })

  it('may have unknown fields in front of the known ones', () => {
    const { meta, speaks } = splitMeta(bytes('61' + 'aabbcc' + '07211f0a' + '07f5686c'))
    expect([hex(meta), speaks]).toEqual([
      '61',
      { map: true, links: { port: 7946, lowest: 2, highest: 1, isStuck: true } },
    ])
  })

  it.each([
    ['no bytes', ''],
    ['a mark alone', 'f5686c'],
    ['a length without fields', '04f5686c'],
    ['a length beyond the beginning', '6102000000' + '06f5686c'],
    ['too few fields', '6102000000' + '03f5686c'],
    ['no mark', '610200000004f5686d'],
  ])('is not detected in metadata that has %s', (_what, given) => {
    expect(splitMeta(bytes(given))).toEqual({ meta: bytes(given), speaks: undefined })
  })
})
