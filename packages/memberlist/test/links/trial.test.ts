// @module-tag simulation
import { afterEach, describe, expect, it, vi } from 'vitest'
import { IS_ALL, slowIt } from '../../../../test/support/variants.ts'
import { Lanes } from '../../src/links/lanes.ts'
import { Publisher } from '../../src/links/topics/publisher.ts'
import { Subscriber } from '../../src/links/topics/subscriber.ts'
import { LinkTopic } from '../../src/links/topics/topic.ts'
import { slowTrial, trial } from './trial.ts'

const seeds = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1)

afterEach(() => {
  vi.restoreAllMocks()
})

describe('in randomized link tests, a subscriber', () => {
  it('receives every message in order or a prompt gap notification, despite crashes, leaves, restarts, blocked processes and broken connections', () => {
    for (const seed of seeds(IS_ALL ? 18 : 8))
      expect([seed, trial(seed).violations]).toEqual([seed, []])
  })

  it.for([false, true])('keeps these guarantees on slow lines (with faults: %s)', (withFaults) => {
    for (const seed of seeds(IS_ALL ? 40 : 2)) {
      expect([seed, slowTrial(seed, withFaults).violations]).toEqual([seed, []])
    }
  })

  it('gets almost no gaps if there are no faults', () => {
    const outcomes = seeds(10).map((seed) => trial(seed, false))
    expect(outcomes.flatMap(({ violations }) => violations)).toEqual([])
    const sum = (what: 'gaps' | 'delivered') =>
      outcomes.reduce((total, outcome) => total + outcome[what], 0)
    // Only for what was published while a subscription was on its way.
    expect(sum('gaps') / sum('delivered')).toBeLessThan(0.001)
  })
})

/** Whether the trials notice that a rule is left out. */
function isNoticed(): boolean {
  return seeds(40).some((seed) => trial(seed).violations.length > 0)
}

describe('the randomized link tests catch an injected bug where', () => {
  it('no gap is reported for a lost publisher', () => {
    vi.spyOn(Subscriber.prototype, 'lost').mockReturnValue()
    expect(isNoticed()).toBe(true)
  })

  it('the log is not replayed for late or reconnecting subscribers', () => {
    const begin = LinkTopic.prototype.begin
    vi.spyOn(LinkTopic.prototype, 'begin').mockImplementation(function (this: LinkTopic, isNeeded) {
      return { ...begin.call(this, isNeeded), offset: Number.POSITIVE_INFINITY }
    })
    expect(isNoticed()).toBe(true)
  })

  it("a topic's small frames overtake its large ones", () => {
    vi.spyOn(Lanes.prototype, 'writeInOrder').mockImplementation(function (
      this: Lanes,
      now,
      frame,
    ) {
      this.write(now, frame)
    })
    expect(isNoticed()).toBe(true)
  })

  slowIt(
    'a new subscription receives older messages after newer ones have already been delivered',
    () => {
      const subscribe = Publisher.prototype.subscribe
      vi.spyOn(Publisher.prototype, 'subscribe').mockImplementation(function (
        this: Publisher,
        now,
        link,
        announcement,
      ) {
        link.lastSerial = 0
        subscribe.call(this, now, link, announcement)
      })
      expect(isNoticed()).toBe(true)
    },
  )

  it('messages are delivered again after a reconnect', () => {
    const subscribe = Publisher.prototype.subscribe
    vi.spyOn(Publisher.prototype, 'subscribe').mockImplementation(function (
      this: Publisher,
      now,
      link,
      announcement,
    ) {
      subscribe.call(this, now, link, { ...announcement, have: undefined, elapsedMs: 60_000 })
    })
    expect(isNoticed()).toBe(true)
  })
})
