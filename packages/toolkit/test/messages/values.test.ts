import { Buffer } from 'node:buffer'
import type { Messages } from '@hearsay/memberlist/links'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeValues, encodeValue, frozen } from '../../src/codec/values.ts'
import { KeepAlive } from '../../src/node/lifecycle/keep-alive.ts'
import { Outbox } from '../../src/node/messages/outbox.ts'

function collecting(sent: Messages[]): Outbox {
  return new Outbox(
    {
      clock: { defer: () => undefined },
      send: (publications) => sent.push(...publications),
      messageBytes: 1024 * 1024,
      isIndependent: () => false,
      deliver: () => undefined,
    },
    new KeepAlive(() => undefined),
  )
}

/** Publishes the values in one turn, and returns the decoded values of each batch. */
function travel(...values: readonly unknown[]): unknown[][] {
  const sent: Messages[] = []
  const outbox = collecting(sent)
  for (const value of values) void outbox.add('t', value, true)
  outbox.end()
  return sent.map((each) => decodeValues(each) ?? [])
}

const { value } = fc.letrec((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.string(),
    fc.string().map((text) => `\0${text}`),
    fc.double({ noNaN: true, noDefaultInfinity: true }).map((each) => (each === 0 ? 0 : each)),
    fc.boolean(),
    fc.constant(null),
    fc.bigInt(),
    fc.date(),
    fc.uint8Array({ maxLength: 20 }).map((bytes) => Buffer.from(bytes)),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.dictionary(fc.string(), tie('value'), { maxKeys: 4, noNullPrototype: true }),
  ),
}))

describe('a published value', () => {
  it('arrives unchanged, including dates, bytes and bigints', async () => {
    await fc.assert(
      fc.property(fc.array(value, { minLength: 1, maxLength: 5 }), (values) => {
        expect(travel(...values).flat()).toEqual(values)
      }),
    )
  })

  it('arrives as a Buffer if it is a Uint8Array', () => {
    expect(travel(Uint8Array.of(97, 98), { bytes: Uint8Array.of(99) })).toEqual([
      [Buffer.from('ab')],
      [{ bytes: Buffer.from('c') }],
    ])
  })

  it('arrives as the result of its toJSON method, if it has one', () => {
    expect(travel({ map: { toJSON: () => 1 }, n: 1n })).toEqual([[{ map: 1, n: 1n }]])
  })

  it('keeps the dates, bytes and bigints in the result of its toJSON method', async () => {
    await fc.assert(
      fc.property(value, (inner) => {
        const document = { toJSON: () => inner }
        expect(travel(document, { list: [document] }).flat()).toEqual([inner, { list: [inner] }])
      }),
    )
  })

  it('is encoded with one call to each toJSON method, which receives its key, and as plain JSON if possible', () => {
    const keys = []
    const document = {
      price: Number.NaN,
      run: () => 1,
      boxed: Object('text'),
      toJSON(key) {
        keys.push(key)
        return this
      },
    }
    const encoded = encodeValue({ a: document, b: [document] })
    expect(keys).toEqual(['a', '0'])
    expect(encoded).toEqual({ form: 0, text: JSON.stringify({ a: document, b: [document] }) })
  })

  it('is rejected if its toJSON throws or recurses endlessly', () => {
    const refusal = expect.objectContaining({ code: 'ERR_DATA' }) as Error
    const endless = { toJSON: () => [endless] }
    expect(() => travel(endless)).toThrow(refusal)
    expect(() => travel({ toJSON: () => JSON.parse('') })).toThrow(refusal)
  })

  it('is batched with later values that have the same encoding, unless it is the first value of its event loop turn', () => {
    expect(travel(0, 1, { two: 2 }, '3')).toEqual([[0], [1, { two: 2 }, '3']])
    expect(travel(1, 2n, 3)).toEqual([[1], [2n], [3]])
  })

  const itself: Record<string, unknown> = {}
  itself.self = itself
  it.each<[string, unknown, string]>([
    ['undefined', undefined, 'The value is undefined'],
    ['a number that JSON cannot hold', { price: Number.NaN }, '`price` is NaN'],
    ['a function', { run: () => 1 }, '`run` is of type Function'],
    ['a Map, which JSON would make empty', { a: [new Map()] }, '`a.0` is of type Map'],
    ['a circular object', itself, 'contains itself'],
  ])('is rejected, and nothing is sent, if it is %s', (_what, wrong, text) => {
    const sent: Messages[] = []
    const outbox = collecting(sent)
    const message: unknown = expect.stringContaining(text)
    expect(() => outbox.add('t', wrong, true)).toThrow(
      expect.objectContaining({ code: 'ERR_DATA', message }),
    )
    outbox.end()
    expect(sent).toEqual([])
  })

  it.each([
    ['text', 'x'.repeat(1024 * 1024)],
    ['bytes', new Uint8Array(1024 * 1024 + 1)],
  ])('is rejected if it exceeds the size limit: %s', (_what, large) => {
    expect(() => travel(large)).toThrow(expect.objectContaining({ code: 'ERR_TOO_LARGE' }))
  })
})

describe('decodeValues', () => {
  it('returns undefined for malformed data, and never throws', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 4 }),
        fc.integer({ min: 0, max: 3 }),
        fc.oneof(
          fc.uint8Array(),
          fc.string().map((text) => Buffer.from(text)),
        ),
        (form, count, data) => {
          decodeValues({ form, count, data })
        },
      ),
    )
    expect(decodeValues({ form: 0, count: 2, data: Buffer.from('[1]') })).toBeUndefined()
    expect(decodeValues({ form: 0, count: 1, data: Buffer.from('{"length":1}') })).toBeUndefined()
    expect(decodeValues({ form: 9, count: 1, data: Buffer.from('[1]') })).toBeUndefined()
  })
})

it('frozen() makes a value read-only at every depth, without changing its content', () => {
  const value = { list: [{ a: 1 }], bytes: Uint8Array.of(1), at: new Date(0) }
  const shared = frozen(value) as typeof value
  expect(shared).toEqual({ list: [{ a: 1 }], bytes: Uint8Array.of(1), at: new Date(0) })
  expect(() => (shared.list[0] = { a: 2 })).toThrow('read only')
  expect(() => shared.list.push({ a: 2 })).toThrow('not extensible')
})
