// @module-tag slow
// The options come from the tables of calls, so a new option is covered without a change here.
import { RateLimiterHearsay } from 'hearsay/rate-limiter-flexible'
import { expect, it } from 'vitest'
import { structureOf, testOf } from '../../packages/memberlist/src/arguments/shape.ts'
import { IS_ALL } from '../support/variants.ts'
import { checkedCalls, errorOf, signatures } from './public-calls.ts'

/** Functions, because a call may keep or change the value that it gets. */
const wrongValues = [
  () => null,
  () => true,
  () => false,
  () => 0,
  () => -1,
  () => 0.5,
  () => Number.NaN,
  () => Number.POSITIVE_INFINITY,
  () => '',
  () => '\0%[',
  () => 1n,
  () => Symbol('a'),
  () => [],
  () => [null],
  () => [''],
  () => [-1],
  () => [{}],
  () => ({}),
  () => ({ a: 1n }),
  () => ({ a: null }),
  () => Object.create(null),
  () => new Map(),
  () => new Date(Number.NaN),
  () => new Uint8Array(1),
  () => Promise.resolve(1),
  () => () => undefined,
  () => () => 1,
]

/** Lists a value and all its fields, each with the names that lead to it. */
function* placesOf(shape, path) {
  yield { shape, path }
  for (const [name, field] of Object.entries(structureOf(shape).fields ?? {})) {
    yield* placesOf(field, [...path, name])
  }
}

function withValue(holder, [step, ...rest], value) {
  const inner = rest.length === 0 ? value : withValue(holder?.[step], rest, value)
  return Array.isArray(holder) ? holder.with(step, inner) : { ...holder, [step]: inner }
}

/** One check refuses every value of a wrong type, so two such values stand for the others. */
function valuesFor(shape) {
  const fits = (make) => make() === null || testOf(shape)(make())
  const refused = wrongValues.filter((make) => !fits(make))
  return [...wrongValues.filter(fits), refused.at(0), refused.at(-1)].filter(Boolean)
}

/** Errors of JavaScript and Node name neither the option nor a remedy. */
const isRaw = (error) => error instanceof TypeError || error instanceof RangeError

/** These take a scenario, and run it for each of its many fields. */
const SIMULATES = /simulator:(simulate|shrink|traceAround)$/
const calls = checkedCalls.filter((call) => IS_ALL || !SIMULATES.test(call))

it.each(calls)('%s answers no wrong value with a raw error', async (call) => {
  const raw = []
  for (const [index, parameter] of Object.values(signatures[call.split(':')[1]]).entries()) {
    for (const { shape, path } of placesOf(parameter, [index])) {
      for (const make of valuesFor(shape)) {
        // An empty or odd host would be looked up, or open a socket beyond the loopback.
        if (path.at(-1) === 'host' && typeof make() === 'string') continue
        const error = await errorOf(call, (given) => withValue(given, path, make()))
        if (isRaw(error)) raw.push(`${path.join('.')} ${String(make)}: ${error.message}`)
      }
    }
  }
  expect(raw).toEqual([])
})

it('an adapter refuses a promise that does not resolve to a cluster', async () => {
  const limiter = new RateLimiterHearsay({ points: 1, duration: 1, cluster: Promise.resolve() })
  await expect(limiter.consume('a')).rejects.toThrow('`cluster` must resolve to a cluster')
})
