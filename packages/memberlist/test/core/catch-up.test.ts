import { describe, expect, it } from 'vitest'
import { goRules } from '../../src/core/rules.ts'
import { EMPTY } from '../../src/wire/span.ts'
import { solo } from './solo.ts'
import type { NodeOptions } from './world-node.ts'

const at = (index: number) => ({ host: `10.3.0.${index}`, port: 7946 })

/** `me`, whose pauses are the longest that it can draw: 999 ms. */
function newcomer(options: NodeOptions = {}) {
  const { world, me } = solo({ settings: { pushPullIntervalMs: 30_000 }, ...options })
  let known = 0
  const repeats = () =>
    me.streams.flatMap(({ at, request }) =>
      request.kind === 'push-pull' && request.isMembersOnly ? [{ at, to: request.record }] : [],
    )
  const learn = (count: number): void => {
    me.merge(Array.from({ length: count }, () => ({ name: `m${++known}`, ...at(known) })))
  }
  return {
    world,
    me,
    learn,
    repeats,
    times: () => repeats().map(({ at }) => at),
    joined: (count: number, durationMs = 1) => {
      learn(count)
      me.engine.beginPushPull(true, EMPTY).ended(world.now, at(1), durationMs)
    },
    answer: (count: number, durationMs = 1) => {
      learn(count)
      me.engine.beginPushPull(false, undefined).ended(world.now, repeats().at(-1).to, durationMs)
    },
  }
}

describe('a member that learns of many new members in a short time', () => {
  it('makes an extra push/pull every second, as long as the table keeps growing', () => {
    const { world, joined, answer, times } = newcomer()
    joined(20)
    for (const learnt of [5, 1, 0]) {
      world.run(1_000)
      answer(learnt)
    }
    world.run(20_000)
    expect(times()).toEqual([999, 1_999, 2_999])
  })

  it('also makes an extra push/pull if it joined early and learns of the others later', () => {
    const { world, joined, learn, times } = newcomer()
    joined(1)
    world.run(1_000)
    learn(15)
    world.run(1_000)
    expect(times()).toEqual([1_999])
  })

  it('picks a new partner for each extra push/pull, and never the seed', () => {
    const { world, joined, answer, repeats } = newcomer()
    joined(16)
    for (let round = 0; round < 25; round++) {
      world.run(1_000)
      answer(1)
    }
    const hosts = [at(1).host, ...repeats().map(({ to }) => to.host)]
    expect(new Set(hosts).size).toBe(26)
  })

  it('waits twice as long as a slow push/pull took before it starts the next push/pull', () => {
    const { world, joined, answer, times } = newcomer()
    joined(20, 1_500)
    world.run(5_000)
    answer(20, 2_000)
    world.run(10_000)
    expect(times()).toEqual([3_000, 9_000])
  })

  it('starts no extra push/pull while one is still waiting for its reply', () => {
    const { world, learn, times } = newcomer()
    for (let second = 0; second < 5; second++) {
      learn(20)
      world.run(1_000)
    }
    expect(times()).toEqual([999])
  })

  it("does not mistake another member's reply for the one that it is waiting for", () => {
    const { world, me, learn, times } = newcomer()
    learn(20)
    world.run(1_000)
    learn(20)
    me.engine.beginPushPull(false, undefined).ended(world.now, at(200), 1)
    world.run(5_000)
    expect(times()).toEqual([999])
  })

  it('makes no extra push/pull while its local health score is poor', () => {
    const { world, me, joined, times } = newcomer()
    joined(20)
    me.engine.stalled(world.now, 2_000)
    world.run(20_000)
    expect(times()).toEqual([])
  })

  it.each([
    ["under Go's rules", { rules: goRules }],
    ['if push/pulls are off', { settings: { pushPullIntervalMs: 0 } }],
  ])('makes no extra push/pull %s', (_, options) => {
    const { world, joined, times } = newcomer(options)
    joined(20)
    world.run(20_000)
    expect(times()).toEqual([])
  })
})

it('members that join a few at a time cause no extra push/pull', () => {
  const { world, learn, times } = newcomer()
  for (let round = 0; round < 5; round++) {
    learn(15)
    world.run(2_000)
  }
  expect(times()).toEqual([])
})

it('a push/pull that is encoded in several steps contains the member table as it was at the first step', () => {
  const { me, learn } = newcomer()
  learn(9)
  const whole = me.engine.beginState(false, EMPTY).whole()
  const steps = me.engine.beginState(false, EMPTY).inSlices(4)
  expect(steps.next().done).toBe(false)
  me.merge([{ name: 'm9', ...at(9), incarnation: 7, meta: 'changed' }])
  expect(steps.next().done).toBe(false)
  me.engine.stop()
  expect(steps.next()).toEqual({ done: true, value: whole })
})
