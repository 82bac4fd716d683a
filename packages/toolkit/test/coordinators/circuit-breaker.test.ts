import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { globalClock } from '../../../memberlist/src/clock.ts'
import { HearsayError } from '../../src/common/errors.ts'
import { CircuitBreaker } from '../../src/coordinators/circuit-breaker.ts'
import { NoAnswerError } from '../../src/coordinators/deadline.ts'
import { SetupError } from '../../src/coordinators/engine.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }))
afterEach(() => vi.useRealTimers())

const away = new HearsayError('ERR_COORDINATOR', 'It is away.')
const refused = new SetupError('The password is wrong.')
const harmless = new HearsayError('ERR_COORDINATOR', 'A row is locked.')

function failing(error?: Error) {
  const warn = vi.fn()
  const breaker = new CircuitBreaker({
    clock: globalClock,
    explain: (each) => each,
    isHarmless: (each) => each === harmless,
    warn,
  })
  const engine = { error, calls: 0 }
  const send = () => (++engine.calls && engine.error ? Promise.reject(engine.error) : 'answer')
  const call = (isUrgent = false, signal = new AbortController().signal) =>
    breaker.run(send, signal, isUrgent).catch((thrown) => thrown)
  /** Callers that repeat their call at once. Returns what they got. */
  const flood = async (ms: number, callers = 3, isUrgent = false) => {
    const [end, outcomes] = [globalClock.now() + ms, new Set()]
    const repeat = async () => {
      while (globalClock.now() < end) outcomes.add(await call(isUrgent))
    }
    const all = Promise.all(Array.from({ length: callers }, repeat))
    await vi.advanceTimersByTimeAsync(ms + 250)
    return await all.then(() => [...outcomes])
  }
  return { engine, warn, call, flood }
}

it('after the database refuses a login, the circuit breaker delays all calls, including lease renewals, but retries at least once a minute', async () => {
  const { engine, flood, call } = failing(refused)
  expect(await flood(40_000, 3, true)).toEqual([refused])
  expect(engine.calls).toBeLessThanOrEqual(10)
  await flood(300_000, 1)
  expect(engine.calls).toBeLessThanOrEqual(16)
  engine.error = undefined
  await vi.advanceTimersByTimeAsync(60_000)
  expect(await call()).toBe('answer')
})

it('the circuit breaker sends only one call at a time while the database is unreachable, and quickly notices when the database recovers', async () => {
  const { engine, flood, call } = failing(away)
  expect(await flood(5_000, 20)).toEqual([away])
  expect(engine.calls).toBeLessThan(80)
  engine.error = undefined
  const calls = Promise.all([call(), call(), call()])
  await vi.advanceTimersByTimeAsync(250)
  expect(await calls).toEqual(['answer', 'answer', 'answer'])
})

it('the circuit breaker does not delay a renewal during an outage', async () => {
  const { engine, call } = failing(away)
  await call()
  engine.error = undefined
  expect(await call(true)).toBe('answer')
})

it('when a waiting call is aborted, the circuit breaker rejects it with the last database error and never sends it', async () => {
  const [{ engine, call }, caller] = [failing(refused), new AbortController()]
  await call()
  const waiting = call(false, caller.signal)
  caller.abort()
  expect([await waiting, engine.calls]).toEqual([refused, 1])
})

it.each([harmless, new NoAnswerError()])(
  'the circuit breaker does not delay the next call after this error: %s',
  async (error) => {
    const { engine, call } = failing(error)
    await call()
    engine.error = undefined
    expect(await call()).toBe('answer')
  },
)

it('the circuit breaker logs a persistent error only once, and resets its backoff when the error changes', async () => {
  const { engine, flood, warn } = failing(away)
  await flood(500)
  expect(warn).not.toHaveBeenCalled()
  await flood(70_000, 1)
  engine.error = refused
  await flood(5_000)
  expect(warn.mock.calls).toEqual(
    [away, refused].map(({ message }) => [`Calls to the coordinator keep failing. ${message}`]),
  )
})

it('the circuit breaker treats errors that differ only in their numbers as the same error, and logs it once', async () => {
  const { engine, call, warn } = failing()
  for (let number = 0; number < 30; number++) {
    engine.error = new HearsayError('ERR_COORDINATOR', `Connection ${number} was closed.`)
    await call(true)
    await vi.advanceTimersByTimeAsync(100)
  }
  expect(warn).toHaveBeenCalledOnce()
})

it('the circuit breaker logs a call that keeps failing while other calls succeed', async () => {
  const { engine, call, warn } = failing()
  for (const error of [harmless, undefined, harmless, undefined, harmless]) {
    engine.error = error
    await call()
    await vi.advanceTimersByTimeAsync(600)
  }
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('A row is locked.'))
})
