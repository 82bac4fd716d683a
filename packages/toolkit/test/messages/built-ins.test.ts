import { runInNewContext } from 'node:vm'
import { ByteWriter } from '@hearsay/memberlist/wire'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { asJson } from '../../src/adapters/channel/as-json.ts'
import { isSameValue } from '../../src/codec/built-ins.ts'
import { copyValue, decodeOne, encodeOne, MARKED_JSON } from '../../src/codec/values.ts'
import { sizeOf } from '../../src/common/size.ts'

const instant = Temporal.Instant.from('2030-01-02T03:04:05.123456789Z')
const url = new URL('https://user@a.example/ü?q=1#top')

/** Each class and object that the runtime has as a global, or in a namespace such as `Temporal`. */
function globalsIn(holder: object, prefix = ''): [string, unknown][] {
  return Object.getOwnPropertyNames(holder)
    .filter((name) => /^[A-Z]/.test(name))
    .flatMap((name) => {
      const value = holder[name]
      const isNamespace = prefix === '' && typeof value === 'object'
      return [[prefix + name, value], ...(isNamespace ? globalsIn(value, `${name}.`) : [])]
    })
    .filter(([, value]) => Object(value) === value)
}

const someArguments = [
  [],
  [url.href],
  [1],
  [2030, 1, 2],
  [1n],
  [1n, 'UTC'],
  [1, 2],
  [() => {}],
  [{}],
]

/** Makes instances of the classes whose constructors are private, deprecated or open a resource. */
const makers = {
  Buffer: () => Buffer.of(1),
  BroadcastChannel: () => {
    const channel = new BroadcastChannel('')
    channel.close()
    return channel
  },
  WebSocket: () => undefined,
  EventSource: () => undefined,
  AbortSignal: () => AbortSignal.abort(),
  Performance: () => performance,
  PerformanceEntry: () => performance.nodeTiming,
  PerformanceMeasure: () => performance.measure(''),
  PerformanceResourceTiming: () => performance.markResourceTiming({}, '', 'fetch', globalThis, ''),
}

function instanceOf(Class) {
  if (Class.name in makers) return makers[Class.name]()
  for (const given of someArguments) {
    try {
      return new Class(...given)
    } catch {}
  }
  // A class with `toJSON` is the kind that could arrive as something else, so none is skipped.
  expect(Class.prototype?.toJSON, `${Class.name} needs a maker`).toBeUndefined()
}

function outcomeOf(value): string {
  try {
    const copy = copyValue({ value }).value
    const isSame = Object(copy) instanceof value.constructor && String(copy) === String(value)
    return isSame && copy[Symbol.toStringTag] === value[Symbol.toStringTag] ? 'itself' : 'changed'
  } catch (error) {
    return error.code
  }
}

describe("Of the runtime's globals", () => {
  const outcomes = () =>
    globalsIn(globalThis).flatMap(([name, each]) => {
      const value = typeof each === 'object' ? each : instanceOf(each)
      return value === undefined ? [] : [{ name, outcome: outcomeOf(value) }]
    })

  it('each arrives as itself, or is refused with ERR_DATA', { tags: 'slow' }, () => {
    const { itself, ERR_DATA, ...others } = Object.groupBy(outcomes(), ({ outcome }) => outcome)
    expect(others).toEqual({})
    expect(ERR_DATA.map(({ name }) => name)).toContain('Set')
    expect(itself.map(({ name }) => name)).toContain('URL')
  })

  it.each(globalsIn(Temporal).filter(([name]) => name !== 'Now'))(
    'Temporal.%s arrives as itself',
    (_, Class) => {
      expect(outcomeOf(instanceOf(Class))).toBe('itself')
    },
  )
})

it.each([
  ['performance', performance],
  ['JSON.rawJSON', JSON.rawJSON('12345678901234567890')],
  ['a boxed NaN', Object(Number.NaN)],
])('%s is refused, because it would arrive as something else', (_, value) => {
  expect(() => copyValue({ value })).toThrow(expect.objectContaining({ code: 'ERR_DATA' }))
})

it('A boxed primitive arrives as its primitive', () => {
  expect(copyValue([Object('\0d1'), Object(1n), Object(false)])).toEqual(['\0d1', 1n, false])
})

describe('A URL or a Temporal value', () => {
  afterEach(() => void vi.unstubAllGlobals())

  it.each([
    ['alone', (value) => value, (copy) => copy],
    ['in an array', (value) => ['text', [value]], (copy) => copy[1][0]],
    ['beside bytes and a date', (value) => [Buffer.of(1), new Date(), value], (copy) => copy[2]],
    [
      'under the key __proto__',
      (value) => ({ ['__proto__']: value }),
      (copy) => Object.values(copy)[0],
    ],
    ['as the result of toJSON', (value) => [{ toJSON: () => value }], (copy) => copy[0]],
    ['in the result of toJSON', (value) => ({ toJSON: () => ({ value }) }), (copy) => copy.value],
    ["in an adapter's message", (value) => asJson({ value, run() {} }), (copy) => copy.value],
  ])('keeps its type %s', (_, wrap, unwrap) => {
    expect(unwrap(copyValue(wrap(instant))).epochNanoseconds).toBe(instant.epochNanoseconds)
    expect(unwrap(copyValue(wrap(url))).href).toBe(url.href)
  })

  it('leaves a string with the same text a string', () => {
    expect(copyValue([String(instant), instant]).map((each) => typeof each)).toEqual([
      'string',
      'object',
    ])
  })

  it('keeps its type if it comes from another realm, as under Jest', () => {
    expect(copyValue(runInNewContext('new Temporal.Instant(5n)')).epochNanoseconds).toBe(5n)
  })

  it('keeps the units of a duration', () => {
    const { seconds, milliseconds } = copyValue(Temporal.Duration.from({ milliseconds: 1_500 }))
    expect({ seconds, milliseconds }).toEqual({ seconds: 0, milliseconds: 1_500 })
  })

  it('keeps its time, zone and calendar', async () => {
    const times = fc.bigInt(-(2n ** 62n), 2n ** 62n)
    const zones = fc.constantFrom('UTC', '+05:45', ...Intl.supportedValuesOf('timeZone'))
    const calendars = fc.constantFrom('iso8601', 'hebrew', 'japanese', 'chinese')
    await fc.assert(
      fc.property(times, zones, calendars, (...parts) => {
        const zoned = new Temporal.ZonedDateTime(...parts)
        const date = zoned.toPlainDate()
        const values = [zoned, zoned.toPlainDateTime(), date, date.toPlainYearMonth()]
        for (const value of values) expect(copyValue(value).equals(value)).toBe(true)
      }),
      { numRuns: 30 },
    )
  })

  it("arrives as the result of a subclass's toJSON", () => {
    class Link extends URL {
      toJSON() {
        return this.host
      }
    }
    class Count extends Number {
      toJSON() {
        return 'many'
      }
    }
    expect(copyValue([new Link(url), new Count(7)])).toEqual(['a.example', 'many'])
  })

  it('is not mistaken for an object that only has its tag, or for another class with a tag', () => {
    const imitation = { [Symbol.toStringTag]: 'URL', href: 'a:b' }
    const decimal = Object.create({ [Symbol.toStringTag]: 'Decimal', toJSON: () => 1.5 })
    const holder = { toJSON: () => [Object.assign(Object.create(null), imitation), decimal] }
    expect(copyValue(holder)).toEqual([{ href: 'a:b' }, 1.5])
  })

  it('counts as the same only if its text is the same', () => {
    const at = (time: bigint) => ({ name: 'a', note: null, until: new Temporal.Instant(time) })
    expect([isSameValue(at(1n), at(1n)), isSameValue(at(1n), at(2n))]).toEqual([true, false])
  })

  it('arrives as text in a runtime without Temporal', () => {
    const encoded = encodeOne({ instant })
    vi.stubGlobal('Temporal', undefined)
    expect(decodeOne(encoded)).toEqual({ instant: '2030-01-02T03:04:05.123456789Z' })
  })

  it('counts with its text towards the memory budget', () => {
    expect(sizeOf(new URL(`data:,${'x'.repeat(10_000)}`))).toBeGreaterThan(10_000)
  })
})

it("An adapter's message has the parsed value in place of raw JSON", () => {
  expect(asJson([JSON.rawJSON('8')])).toEqual([8])
})

describe('Notes on built-in values from a peer', () => {
  const decoded = (notes: string) => {
    const data = new ByteWriter().text('{"at":"a:b","n":1}').uint(0).text(notes).take()
    return decodeOne({ form: MARKED_JSON, data })
  }

  it.each(['{', '7', '[7]', '[[["n"],"URL"]]', '[[["constructor","name"],"URL"]]'])(
    'make the value malformed if they are %s',
    (notes) => {
      expect(decoded(notes)).toBeUndefined()
    },
  )

  it('leave the text if they name a type that this release does not know', () => {
    expect(decoded('[[["at"],"Later"]]')).toEqual({ at: 'a:b', n: 1 })
  })
})
