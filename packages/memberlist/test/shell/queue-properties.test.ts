// @module-tag slow
// The four guarantees of "The queue of callbacks" in docs/internals/links.md, under random traffic.

import { beforeAll, describe, expect, it } from 'vitest'
import { MIB, RandomLink } from './random-link.ts'

const SEEDS = 150
const runs = []
const sum = (items, of) => items.reduce((total, item) => total + of(item), 0)
const isBefore = (first, second) => first.index < second.index
const waitingAt = (calls, moment) =>
  calls.filter(({ arrived, started }) => isBefore(arrived, moment) && isBefore(moment, started))
const heldAt = (replies, moment) =>
  replies.filter(({ arrived, resolved }) => isBefore(arrived, moment) && isBefore(moment, resolved))

beforeAll(async () => {
  for (let seed = 0; seed < SEEDS; seed++) {
    const run = await new RandomLink(seed).run()
    for (const reply of run.replies) {
      const onLink = ({ peer }) => peer === reply.peer
      reply.calls = run.calls.filter(
        (call) => onLink(call) && isBefore(call.arrived, reply.arrived),
      )
      reply.messages = reply.calls.filter(({ isMessage }) => isMessage)
      reply.later = run.replies.filter(
        (each) => onLink(each) && isBefore(reply.arrived, each.arrived),
      )
      reply.overloadMs = (waitingAt(run.calls, reply.sent)[0]?.arrived.ms ?? Infinity) + 500
      const heldBytes = sum(heldAt(run.replies, reply.arrived), ({ bytes }) => bytes)
      reply.hasNoRoom = heldBytes + reply.bytes > 64 * MIB
    }
    runs.push({ seed, ...run })
  }
}, 120_000)

const isCutShort = (reply, moment) =>
  moment.ms >= reply.sent.ms + reply.timeoutMs || (reply.aborted && isBefore(reply.aborted, moment))
const isAtLimit = (reply, moment) => isCutShort(reply, moment) || reply.hasNoRoom
const isOverloaded = (reply, moment) =>
  isBefore(reply.arrived, moment) && moment.ms >= reply.overloadMs
const passesRequests = (reply, moment) =>
  isAtLimit(reply, moment) || [reply, ...reply.later].some((each) => isOverloaded(each, moment))

/** Checks every case that `casesOf` finds in a run. The runs must have some such cases. */
function forAll(casesOf, holds) {
  const cases = runs.flatMap((run) => casesOf(run).map((each) => ({ run, each })))
  expect(cases.length).toBeGreaterThan(20)
  const failed = cases.filter(({ run, each }) => !holds(each, run))
  expect([...new Set(failed.map(({ run }) => run.seed))], 'the seeds that fail').toEqual([])
}

describe('order', () => {
  it('calls start in the order of arrival', () =>
    forAll(
      ({ calls }) => calls.slice(1).map((call, index) => [calls[index], call]),
      ([earlier, later]) => isBefore(earlier.started, later.started),
    ))

  it('every reply reaches its caller', () =>
    forAll(
      ({ replies }) => replies,
      ({ value, bytes }) => (value.data ?? value).length === bytes,
    ))

  it('a reply passes a message only at its timeout, its signal or the limit on memory', () =>
    forAll(
      ({ replies }) => replies.filter((reply) => waitingAt(reply.messages, reply.resolved).length),
      (reply) => isAtLimit(reply, reply.resolved),
    ))

  it('a reply passes a request only at its own limits, or at an overload', () =>
    forAll(
      ({ replies }) => replies.filter((reply) => waitingAt(reply.calls, reply.resolved).length),
      (reply) => passesRequests(reply, reply.resolved),
    ))

  it('a reply passes an earlier reply only at its timeout, its signal or the limit on memory', () =>
    forAll(
      ({ replies }) => replies.flatMap((reply) => reply.later.map((later) => [reply, later])),
      ([reply, later]) =>
        isBefore(reply.resolved, later.resolved) || isAtLimit(later, later.resolved),
    ))

  it('a reply waits no longer than it must', () =>
    forAll(
      ({ turns, replies }) =>
        turns.flatMap((turn) => heldAt(replies, turn.timersRan).map((reply) => [turn, reply])),
      ([{ began, timersRan }, reply], { replies }) => {
        const isBehindReply = heldAt(replies, timersRan).some(({ later }) => later.includes(reply))
        const mustWait =
          began.ms >= reply.overloadMs
            ? waitingAt(reply.messages, timersRan).length > 0
            : isBehindReply || waitingAt(reply.calls, timersRan).length > 0
        return !isCutShort(reply, began) && mustWait
      },
    ))

  it('the caller of a reply that a pause has delayed continues before the next call', () =>
    forAll(
      ({ replies }) =>
        replies.filter(({ calls, arrived }) => calls.at(-1)?.started.turn > arrived.turn),
      (reply, { calls }) => {
        const next = calls[calls.indexOf(reply.calls.at(-1)) + 1]
        return next === undefined || isBefore(reply.resolved, next.started)
      },
    ))
})

describe('throughput', () => {
  /** The turns through which a call has waited. */
  const withBacklog = ({ turns, calls }) =>
    turns.filter(({ began, ended }) => waitingAt(waitingAt(calls, began), ended).length > 0)

  it('a backlog gets four times as long as a long turn of other work, up to 500 ms', () =>
    forAll(
      (run) => withBacklog(run).filter(({ otherMs }) => otherMs >= 10),
      ({ otherMs, began, ended }) => ended.ms - began.ms >= Math.min(4 * otherMs, 500),
    ))

  it('a pause lasts four turns at most', () =>
    forAll(withBacklog, ({ began }, { calls }) =>
      calls.some(({ started }) => started.turn >= began.turn && started.turn < began.turn + 4),
    ))
})

describe('resources', () => {
  it.each([
    ['calls', 16, ({ calls }, moment) => waitingAt(calls, moment)],
    ['replies', 64, ({ replies }, moment) => heldAt(replies, moment)],
  ])('waiting %s take at most %i MiB', (_, limit, waiting) =>
    forAll(
      ({ turns }) => turns,
      ({ ended }, run) => sum(waiting(run, ended), ({ bytes }) => bytes) <= limit * MIB,
    ),
  )

  it('no timer is set again after the last reply', () =>
    forAll(
      (run) => [run],
      ({ timersLeft }) => timersLeft === 0,
    ))
})

describe('determinism', () => {
  it('on the clock of a MemoryNetwork, no call or reply waits for the event loop', async () => {
    for (let seed = 0; seed < 20; seed++) {
      const { calls, replies } = await new RandomLink(seed, { isDeterministic: true }).run()
      const late = [...calls, ...replies].filter(
        ({ arrived, started, resolved }) => (started ?? resolved).step > arrived.step,
      )
      expect(late, `seed ${seed}`).toEqual([])
    }
  })
})
