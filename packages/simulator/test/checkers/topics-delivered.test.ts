import { afterEach, describe, expect, it, vi } from 'vitest'
import { Links } from '../../../memberlist/src/links/links.ts'
import { Publisher } from '../../../memberlist/src/links/topics/publisher.ts'
import { Subscriber } from '../../../memberlist/src/links/topics/subscriber.ts'
import type { Scenario, Step } from '../../src/scenario.ts'
import { simulate } from '../../src/simulate.ts'
import { TopicMember } from '../../src/world/topic-member.ts'
import { smallScenario } from '../small-scenario.ts'

function run(faults: readonly Step[], parts: Partial<Scenario> = {}) {
  const steps = [{ at: 0, do: 'publish', who: [0], everyMs: 500 } as const, ...faults]
  const lengths = { safetyMs: 50_000, livenessMs: 30_000 }
  const { violations, measures } = simulate(smallScenario(steps, { ...lengths, ...parts }), 1)
  return { ...measures.topic, problem: violations.at(0)?.text }
}

const cutOff = (at: number, forMs: number): Step => ({
  at,
  do: 'partition',
  who: [0],
  kind: 'whole',
  forMs,
})

afterEach(() => {
  vi.restoreAllMocks()
})

describe('a simulated topic', () => {
  it('delivers every message to every other member without a gap when there are no faults', {
    tags: 'slow',
  }, () => {
    expect(run([])).toMatchObject({ delivered: 4 * 102, gaps: 0, problem: undefined })
  })

  it('reports no gap when its publisher leaves', { tags: 'slow' }, () => {
    expect(run([{ at: 5_000, do: 'leave', who: [0] }])).toMatchObject({
      gaps: 0,
      problem: undefined,
    })
  })

  it('loses no message between members that meet late and whose clocks drift', {
    tags: 'slow',
  }, () => {
    const all = { at: 0, do: 'publish', who: 'all', everyMs: 5_000 } as const
    expect(run([cutOff(0, 20_000), all], { clockDrift: 0.01 }).problem).toBeUndefined()
  })
})

describe('the checker for topic delivery passes a correct simulation, but reports a violation when', () => {
  function expectRed(faults: readonly Step[], problem: RegExp, spoil: () => void): void {
    expect(run(faults).problem).toBeUndefined()
    spoil()
    expect(run(faults).problem).toMatch(problem)
  }

  it('subscribers are not notified that a publisher was lost', { tags: 'slow' }, () => {
    const faults = [cutOff(2_000, 9_000), { at: 4_000, do: 'crash', who: [0] } as const]
    expectRed(faults, /missed the last message/, () => {
      vi.spyOn(Subscriber.prototype, 'lost').mockReturnValue()
    })
  })

  it("subscribers are not notified that messages were dropped from the publisher's log", {
    tags: 'slow',
  }, () => {
    const { gap } = TopicMember.prototype
    expectRed([cutOff(1_000, 49_000)], /missed message \d+/, () => {
      vi.spyOn(TopicMember.prototype, 'gap').mockImplementation(function (
        this: TopicMember,
        ...args
      ) {
        if (args[2] !== 'missed') gap.apply(this, args)
      })
    })
  })

  it('messages are delivered again after a reconnect', { tags: 'slow' }, () => {
    const { subscribe } = Publisher.prototype
    expectRed([cutOff(8_000, 17_000)], /got message \d+ .* after/, () => {
      vi.spyOn(Publisher.prototype, 'subscribe').mockImplementation(function (
        this: Publisher,
        now,
        link,
        announcement,
      ) {
        subscribe.call(this, now, link, { ...announcement, have: undefined })
      })
    })
  })

  it('the link layer is not told which members are present', { tags: 'slow' }, () => {
    expectRed([], /does not get the messages/, () => {
      vi.spyOn(Links.prototype, 'present').mockReturnValue()
    })
  })
})
