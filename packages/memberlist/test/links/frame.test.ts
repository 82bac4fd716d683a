import { Buffer } from 'node:buffer'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { byeReasons, decodeFrame, encodeFrame, type Frame } from '../../src/links/frame.ts'
import { FrameSplitter } from '../../src/links/sockets/frame-splitter.ts'

const text = fc.string({ unit: 'grapheme', maxLength: 40 })
const byte = fc.integer({ min: 0, max: 255 })
const uint = fc.maxSafeNat()
const optional = fc.option(fc.integer({ min: 0, max: Number.MAX_SAFE_INTEGER - 1 }), {
  nil: undefined,
})
const instanceId = fc
  .uint8Array({ minLength: 8, maxLength: 8 })
  .map((each) => Buffer.from(each).toString('hex'))
const announcement = fc.record({ topic: text, id: uint, have: optional, elapsedMs: uint })
const frame: fc.Arbitrary<Frame> = fc.oneof(
  fc.record({
    type: fc.constant('hello' as const),
    from: text,
    to: text,
    instanceId,
    version: byte,
  }),
  fc.record({ type: fc.constant('welcome' as const), instanceId, version: byte }),
  fc.record({
    type: fc.constant('subscriptions' as const),
    announcements: fc.array(announcement, { maxLength: 5 }),
    hasMore: fc.boolean(),
  }),
  fc.record({ type: fc.constant('backlog' as const), hasBacklog: fc.boolean() }),
  fc.record({ type: fc.constant('subscribe' as const), announcement }),
  fc.record({ type: fc.constant('unsubscribe' as const), subscriptionId: uint }),
  fc.record({
    type: fc.constant('position' as const),
    topicId: uint,
    subscriptionId: uint,
    number: uint,
    ageMs: optional,
  }),
  fc.record({ type: fc.constant('cancel' as const), id: uint }),
  fc.constant({ type: 'ping' as const }),
  fc.record({ type: fc.constant('bye' as const), reason: fc.constantFrom(...byeReasons) }),
)

/** As plain objects: a view of bytes is equal to the bytes. */
const plain = (each: Frame | 'unknown' | undefined): unknown =>
  typeof each === 'object' && 'data' in each ? { ...each, data: [...each.data] } : each

describe('a link frame', () => {
  it('is encoded with its length prefix, and decodes to the same values', async () => {
    await fc.assert(
      fc.property(frame, (written) => {
        const bytes = encodeFrame(written)
        expect(Buffer.from(bytes).readUInt32BE(0)).toBe(bytes.length - 4)
        expect(plain(decodeFrame(bytes.subarray(4)))).toEqual(plain(written))
      }),
    )
  })

  it('is still decoded if it ends with unknown extra bytes', async () => {
    await fc.assert(
      fc.property(frame, fc.uint8Array({ minLength: 1, maxLength: 9 }), (drawn, more) => {
        fc.pre(!('data' in drawn))
        const written = drawn.type === 'bye' ? { ...drawn, lastRequestId: 1 } : drawn
        const bytes = Buffer.concat([encodeFrame(written).subarray(4), more])
        expect(plain(decodeFrame(bytes))).toEqual(plain(written))
      }),
    )
  })

  it.each<[string, string, unknown]>([
    ['a ping', '0d', { type: 'ping' }],
    ['a goodbye', '0e0000', { type: 'bye', reason: 'leaving' }],
    [
      'a goodbye from an exiting process',
      '0e0001',
      { type: 'bye', reason: 'leaving', isExiting: true },
    ],
    [
      'a goodbye that names the last request',
      '0e00008001',
      { type: 'bye', reason: 'leaving', lastRequestId: 128 },
    ],
    ['a goodbye with an unknown reason', '0e6300', { type: 'bye', reason: 'protocol' }],
    [
      'a topic position',
      '06 05 07 8001 00'.replaceAll(' ', ''),
      {
        type: 'position',
        topicId: 5,
        subscriptionId: 7,
        number: 128,
        ageMs: undefined,
      },
    ],
    ['an unknown optional type', '80ffff', 'unknown'],
    ['a request for a lock from 0.16', '13010203', 'unknown'],
    ['an unknown mandatory type', '7f', undefined],
    ['empty', '', undefined],
    ['a number in a longer form than it needs', '058000', undefined],
    ['more announcements than there are bytes', '03ff7f', undefined],
    ['a topic that is not UTF-8', `04 02 c328 01 00 00`.replaceAll(' ', ''), undefined],
  ])('is decoded as expected if its bytes are %s', (_what, hex, expected) => {
    expect(decodeFrame(Buffer.from(hex, 'hex'))).toEqual(expected)
  })

  it.each([
    ['probe', '00000006080000000000'],
    ['probed', '0000000409000200'],
  ])('of type %s is decoded although further bytes follow its type', (type, hex) => {
    expect(decodeFrame(Buffer.from(hex, 'hex').subarray(4))).toEqual({ type })
  })

  it('is rejected if it is truncated, and never makes the decoder throw', async () => {
    await fc.assert(
      fc.property(frame, fc.nat(), (written, cut) => {
        const whole = encodeFrame(written).subarray(4)
        const bytes = whole.subarray(0, cut % whole.length)
        const read = decodeFrame(bytes)
        if (!('data' in written)) expect(read).toBeUndefined()
      }),
    )
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        decodeFrame(bytes)
      }),
    )
  })
})

it('FrameSplitter restores the frames however the socket splits their bytes', async () => {
  await fc.assert(
    fc.property(
      fc.array(frame),
      fc.array(fc.integer({ min: 1, max: 200 }), { minLength: 1 }),
      (frames, sizes) => {
        const written = frames.map(encodeFrame)
        const splitter = new FrameSplitter(100_000)
        const read = []
        let rest = Buffer.concat(written)
        for (let index = 0; rest.length > 0; index++) {
          const size = sizes[index % sizes.length]
          splitter.push(rest.subarray(0, size), (bytes) => read.push(bytes.toString('hex')))
          rest = rest.subarray(size)
        }
        expect(read).toEqual(written.map((bytes) => Buffer.from(bytes).toString('hex', 4)))
      },
    ),
  )
})
