import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type BroadcastOutcome, TransmitLimitedQueue } from '../../src/core/gossip/queue.ts'
import { Registry } from '../../src/core/table/registry.ts'
import { PacketBuilder } from '../../src/wire/packet-builder.ts'
import { CHECKSUM_LENGTH } from '../../src/wire/packet-security.ts'
import { plain } from './messages.ts'

const MANY = Number.MAX_SAFE_INTEGER

/** A message of that length, known again by its first two bytes. */
function message(tag: string, length: number): Uint8Array {
  return Buffer.from(tag.padEnd(length, '.'))
}

class Bench {
  readonly outcomes: string[] = []
  readonly queue: TransmitLimitedQueue
  private readonly builder = new PacketBuilder(plain())

  constructor(maxCount = MANY, maxBytes = MANY) {
    this.queue = new TransmitLimitedQueue(maxCount, maxBytes)
  }

  add(tag: string, length = tag.length, subject?: string): void {
    const finished = (outcome: BroadcastOutcome): void => {
      this.outcomes.push(`${tag} ${outcome}`)
    }
    this.queue.add(message(tag, length), subject, finished)
  }

  /** The tags of one packet with room for so many bytes of messages, headers included. */
  packet({ bytes = 1_000, limit = 10, keep = 0, countDuplicates = false } = {}): string[] {
    const { builder } = this
    const taken: string[] = []
    builder.begin(bytes + CHECKSUM_LENGTH)
    const add = builder.add.bind(builder)
    builder.add = (part: Uint8Array) => {
      const fits = add(part)
      if (fits) taken.push(Buffer.from(part).toString().replaceAll('.', ''))
      return fits
    }
    this.queue.fill(builder, limit, keep, countDuplicates)
    Reflect.deleteProperty(builder, 'add')
    expect(builder.count).toBe(taken.length)
    return taken
  }
}

describe('TransmitLimitedQueue', () => {
  it('sends the newest message first if several have the same length', () => {
    const bench = new Bench()
    for (const tag of ['a', 'b', 'c']) bench.add(tag)
    expect(bench.packet()).toEqual(['c', 'b', 'a'])
  })

  it('sends the longest message that still fits first', () => {
    const bench = new Bench()
    bench.add('short', 10)
    bench.add('long', 60)
    bench.add('middle', 30)
    expect(bench.packet()).toEqual(['long', 'middle', 'short'])
  })

  it('skips a message that no longer fits in favour of a shorter one', () => {
    const bench = new Bench()
    bench.add('short', 10)
    bench.add('long', 60)
    bench.add('middle', 30)
    expect(bench.packet({ bytes: 80 })).toEqual(['long', 'short'])
    expect(bench.packet({ bytes: 80 })).toEqual(['middle', 'short'])
  })

  it('sends the least transmitted messages first, whatever their lengths', () => {
    const bench = new Bench()
    bench.add('long', 60)
    bench.packet()
    bench.add('new', 10)
    expect(bench.packet()).toEqual(['new', 'long'])
    expect(bench.packet({ bytes: 60 })).toEqual(['new'])
    expect(bench.packet({ bytes: 60 })).toEqual(['long'])
  })

  it('counts how often each message is sent, and removes a message when it reaches the retransmit limit', () => {
    const bench = new Bench()
    bench.add('a')
    for (let time = 0; time < 3; time++) expect(bench.packet({ limit: 3 })).toEqual(['a'])
    expect(bench.outcomes).toEqual(['a sent'])
    expect(bench.queue.length).toBe(0)
    expect(bench.queue.bytes).toBe(0)
    expect(bench.packet({ limit: 3 })).toEqual([])
  })

  it("can count duplicates received from other members towards a message's retransmit limit", () => {
    const bench = new Bench()
    bench.add('a', 1, 'one')
    bench.add('b', 1, 'two')
    bench.queue.noteDuplicate('one', 2)
    bench.queue.noteDuplicate('two', 9)
    bench.queue.noteDuplicate('nobody', 9)
    expect(bench.packet({ limit: 3, countDuplicates: true })).toEqual(['a'])
    expect(bench.outcomes).toEqual(['b sent', 'a sent'])
    expect(bench.queue.length).toBe(0)
  })

  it('can give the lowest priority to a message that other members are also gossiping', () => {
    const bench = new Bench()
    bench.add('a', 1, 'one')
    bench.add('b', 1, 'two')
    bench.queue.noteDuplicate('two', 1)
    expect(bench.packet({ limit: 9, countDuplicates: true })).toEqual(['a', 'b'])
  })

  it('drops the oldest messages first, even after thousands of additions', () => {
    const bench = new Bench(2_000)
    for (let index = 0; index < 6_000; index++) bench.add(`${index}`)
    expect(bench.queue.length).toBe(2_000)
    expect(bench.outcomes).toEqual(Array.from({ length: 4_000 }, (_, index) => `${index} shed`))
    bench.queue.clear()
    expect(bench.queue.shed).toBe(6_000)
    expect(bench.queue.bytes).toBe(0)
    expect(bench.packet()).toEqual([])
  })

  it('puts a message into a packet only once', () => {
    const bench = new Bench()
    bench.add('a')
    expect(bench.packet({ bytes: 1_000 })).toEqual(['a'])
  })

  it('replaces a queued message with a newer one on the same subject, and resets the transmission count', () => {
    const bench = new Bench()
    bench.add('old', 5, 'config')
    bench.add('other', 5, 'else')
    bench.packet()
    bench.packet()
    bench.add('new', 5, 'config')
    expect(bench.outcomes).toEqual(['old replaced'])
    expect(bench.packet()).toEqual(['new', 'other'])
    expect(bench.queue.length).toBe(2)
  })

  it('replaces a queued message only if the new one has the same subject (names are compared by identity), and never if they have no subject', () => {
    const registry = new Registry(1)
    const name = registry.intern(Buffer.from('a'), 0, 1)
    const queue = new TransmitLimitedQueue(MANY, MANY)
    queue.add(message('1', 1), name)
    queue.add(message('2', 1), 'a')
    queue.add(message('3', 1))
    queue.add(message('3', 1))
    expect(queue.length).toBe(4)
    queue.add(message('4', 1), name)
    expect(queue.length).toBe(4)
  })

  it('does not report a fully sent message as replaced when a new one with the same subject is added', () => {
    const bench = new Bench()
    bench.add('a', 1, 'subject')
    bench.packet({ limit: 1 })
    bench.add('b', 1, 'subject')
    expect(bench.outcomes).toEqual(['a sent'])
    expect(bench.packet({ limit: 1 })).toEqual(['b'])
  })

  it('leaves the reserved bytes of a packet free', () => {
    const bench = new Bench()
    bench.add('a', 40)
    bench.add('b', 40)
    expect(bench.packet({ bytes: 100, keep: 30 })).toEqual(['b'])
    expect(bench.packet({ bytes: 100, keep: 70 })).toEqual([])
  })

  it('drops the oldest messages when it exceeds its maximum count', () => {
    const bench = new Bench(2)
    for (const tag of ['a', 'b', 'c', 'd']) bench.add(tag)
    expect(bench.outcomes).toEqual(['a shed', 'b shed'])
    expect(bench.queue.shed).toBe(2)
    expect(bench.packet()).toEqual(['d', 'c'])
  })

  it('drops the oldest message, sent or not, when the queue exceeds its maximum size', () => {
    const bench = new Bench(MANY, 100)
    bench.add('a', 40)
    bench.packet()
    bench.add('b', 40)
    bench.add('c', 40)
    expect(bench.outcomes).toEqual(['a shed'])
    expect(bench.queue.bytes).toBe(80)
  })

  it("drops a message that is larger than the queue's maximum size", () => {
    const bench = new Bench(MANY, 100)
    bench.add('a', 101)
    expect(bench.outcomes).toEqual(['a shed'])
    expect(bench.queue.length).toBe(0)
  })

  it('drops only the messages that exceed the length passed to shedLongerThan()', () => {
    const bench = new Bench()
    bench.add('a', 50)
    bench.add('b', 51)
    bench.add('c', 900, 'subject')
    bench.queue.shedLongerThan(50)
    expect(bench.outcomes).toEqual(['b shed', 'c shed'])
    expect(bench.queue.bytes).toBe(50)
  })

  it('reports all queued messages as dropped when it is cleared', () => {
    const bench = new Bench()
    bench.add('a')
    bench.add('b')
    bench.queue.clear()
    expect(bench.outcomes).toEqual(['a shed', 'b shed'])
    expect(bench.queue.length).toBe(0)
  })

  it('sends at most 127 messages in one packet', () => {
    const bench = new Bench()
    for (let index = 0; index < 200; index++) bench.add(`m${index}`)
    expect(bench.packet({ bytes: 60_000 })).toHaveLength(127)
    expect(bench.packet({ bytes: 60_000 })[0]).toBe('m72')
  })
})

/** What the rules of the queue say, without regard for speed. */
class Model {
  waiting: { tag: string; length: number; sent: number; id: number; subject: string }[] = []
  private id = 0

  add(tag: string, length: number, subject: string): void {
    this.waiting = this.waiting.filter((each) => subject === '' || each.subject !== subject)
    this.waiting.push({ tag, length, sent: 0, id: this.id++, subject })
  }

  packet(bytes: number, limit: number): string[] {
    const order = this.waiting.toSorted(
      (one, other) => one.sent - other.sent || other.length - one.length || other.id - one.id,
    )
    const taken: typeof order = []
    let used = 2
    for (const each of order) {
      const alone = taken.length === 0 && each.length <= bytes
      if (!alone && used + 2 + each.length > bytes) continue
      if (!alone && taken.length === 0) continue
      taken.push(each)
      used += 2 + each.length
      if (used + 2 > bytes) break
    }
    for (const each of taken) each.sent++
    this.waiting = this.waiting.filter(({ sent }) => sent < limit)
    return taken.map(({ tag }) => tag)
  }
}

describe('TransmitLimitedQueue compared with a simple model', () => {
  it('builds the same packets for any sequence of additions and sends', async () => {
    const step = fc.oneof(
      fc.record({
        length: fc.integer({ min: 4, max: 40 }),
        subject: fc.constantFrom('', 'p', 'q'),
      }),
      fc.record({ bytes: fc.integer({ min: 1, max: 120 }) }),
    )
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const bench = new Bench()
        const model = new Model()
        for (const [index, each] of steps.entries()) {
          if ('bytes' in each) {
            expect(bench.packet({ ...each, limit: 3 })).toEqual(model.packet(each.bytes, 3))
          } else {
            const subject = each.subject === '' ? undefined : each.subject
            bench.add(`m${index}`, each.length, subject)
            model.add(`m${index}`, each.length, each.subject)
          }
          expect(bench.queue.length).toBe(model.waiting.length)
          const bytes = model.waiting.reduce((sum, { length }) => sum + length, 0)
          expect(bench.queue.bytes).toBe(bytes)
        }
      }),
      { numRuns: 200 },
    )
  })
})
