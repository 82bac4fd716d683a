import { setImmediate as turn } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { globalClock } from '../../src/clock.ts'
import { linkedMember, patient } from './linked-members.ts'

const content = { form: 1, data: Buffer.alloc(0) }

/** A member without peers, on fake timers, whose call of `ask` waits for its answer. */
async function asking(name = 'slow') {
  const { list, links } = await linkedMember('a')
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  vi.spyOn(list.node.clock, 'now').mockImplementation(globalClock.now)
  vi.spyOn(list.node.clock, 'after').mockImplementation(globalClock.after)
  onTestFinished(() => {
    vi.restoreAllMocks()
    vi.useRealTimers()
  })
  // The call is intercepted, because a handler of this member would delay the leave by itself.
  const request = vi.spyOn(list.internal.links, 'request').mockReturnValueOnce(() => {})
  const answer = links.ask('b', name, content)
  const reply = () => request.mock.calls[0][1].settle({ outcome: 'value', ...content })
  return { list, links, request, answer, reply }
}

const hasEnded = (call) => Promise.race([call.then(() => true), turn(false)])

describe('an unanswered ask', () => {
  it('delays a leave until its answer arrives', async () => {
    const { list, answer, reply } = await asking()
    const left = list.leave(patient)
    await vi.advanceTimersByTimeAsync(100)
    expect(await hasEnded(left)).toBe(false)
    reply()
    await vi.advanceTimersByTimeAsync(50)
    expect(await hasEnded(left)).toBe(true)
    expect(await answer).toMatchObject(content)
  })

  it.each([0, 60_000])('delays a leave by 250 ms if it is %i ms old', async (ageMs) => {
    const { list } = await asking()
    await vi.advanceTimersByTimeAsync(ageMs)
    const left = list.leave(patient)
    await vi.advanceTimersByTimeAsync(249)
    expect(await hasEnded(left)).toBe(false)
    await vi.advanceTimersByTimeAsync(1)
    expect(await hasEnded(left)).toBe(true)
  })

  it('does not keep the links open after their close', async () => {
    const { list, links } = await asking()
    await links.close()
    expect(list.local.speaks.links).toBeUndefined()
  })
})

describe('a leave does not wait for an ask', () => {
  it('of a store', async () => {
    const { list } = await asking('hearsay:map')
    expect(await hasEnded(list.leave(patient))).toBe(true)
  })

  it('that was answered', async () => {
    const { list, reply } = await asking()
    reply()
    expect(await hasEnded(list.leave(patient))).toBe(true)
  })

  it('that has failed at once', async () => {
    const { list, links, reply } = await asking()
    reply()
    void links.ask('nobody', 'slow', content)
    expect(await hasEnded(list.leave(patient))).toBe(true)
  })

  it('that was refused', async () => {
    const { list, links, request, reply } = await asking()
    reply()
    request.mockReturnValueOnce(undefined)
    void links.ask('b', 'slow', content)
    expect(await hasEnded(list.leave(patient))).toBe(true)
  })
})

it("an answer to a store's ask does not end the wait for an application's", async () => {
  const { list, links, request, reply } = await asking('hearsay:map')
  request.mockReturnValueOnce(() => {})
  void links.ask('b', 'slow', content)
  reply()
  expect(await hasEnded(list.leave(patient))).toBe(false)
})
