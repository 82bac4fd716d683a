import { afterEach, describe, expect, it, vi } from 'vitest'
import { globalClock } from '../../src/clock.ts'
import { LookupQueue } from '../../src/transport/lookup-queue.ts'

afterEach(() => vi.useRealTimers())

/** The name `quick` resolves in 10 ms. Every other name fails after 5 s. */
function start() {
  vi.useFakeTimers()
  const asked = []
  const queue = new LookupQueue(globalClock, async (name) => {
    asked.push(name)
    await new Promise((resolve) => setTimeout(resolve, name === 'quick' ? 10 : 5_000))
    if (name !== 'quick') throw new Error('EAI_AGAIN')
    return ['10.0.0.1']
  })
  /** Looks the names up, and gives up after `ms`. */
  const round = async (names, ms, isNew = false) => {
    const stop = new AbortController()
    const answers = Promise.allSettled(
      names.map((name) => queue.lookup(name, stop.signal, isNew && queue.isFirstAttempt(name))),
    )
    await vi.advanceTimersByTimeAsync(ms)
    stop.abort()
    return (await answers).flatMap(({ value }) => value ?? [])
  }
  return { asked, round }
}

describe("the queue of the system's name lookups", () => {
  it('answers all callers of a name with one lookup, and caches nothing', async () => {
    const { asked, round } = start()
    expect(await round(['quick', 'quick'], 100)).toEqual(['10.0.0.1', '10.0.0.1'])
    await round(['quick'], 100)
    expect(asked).toEqual(['quick', 'quick'])
  })

  it('starts nothing beside an abandoned lookup, and drops those that nobody waits for', async () => {
    const { asked, round } = start()
    for (let count = 0; count < 4; count++) await round(['a', 'b', 'c'], 1_000)
    await vi.runAllTimersAsync()
    expect(asked).toEqual(['a'])
  })

  it('gives each slow name a turn, although every caller gives up early', async () => {
    const { asked, round } = start()
    for (let count = 0; count < 4; count++) {
      await round(['a', 'b', 'c'], 1_000)
      await vi.runAllTimersAsync()
    }
    expect(asked).toEqual(['a', 'b', 'c', 'a'])
  })

  it('resolves a quick name again while a slow lookup is still running', async () => {
    const { round } = start()
    await round(['a', 'quick'], 100, true)
    expect(await round(['a', 'quick'], 100, true)).toEqual(['10.0.0.1'])
  })

  it('resolves a quick name that is listed after slow ones, at first and later', async () => {
    const { asked, round } = start()
    for (let count = 0; count < 2; count++) {
      expect(await round(['a', 'b', 'quick'], 100, true)).toEqual(['10.0.0.1'])
      await vi.runAllTimersAsync()
    }
    expect(asked).toEqual(['a', 'b', 'quick', 'quick', 'a'])
  })
})
