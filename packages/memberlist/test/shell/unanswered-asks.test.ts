import { setImmediate as turn } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../src/clock.ts'
import { linkedMember, patient } from './linked-members.ts'

const content = { form: 1, data: new Uint8Array(0) }

/** A member whose clock and timers stand still, and whose call of `ask` waits for its answer. */
async function asking() {
  const { list, links } = await linkedMember('a')
  const time = { ms: Math.ceil(systemClock.now()) }
  vi.spyOn(systemClock, 'now').mockImplementation(() => time.ms)
  const after = vi.spyOn(systemClock, 'after').mockReturnValue(() => {})
  onTestFinished(() => vi.restoreAllMocks())
  // The call is intercepted, because a handler of this member would delay the leave by itself.
  const request = vi.spyOn(list.internal.links, 'request').mockReturnValueOnce(() => {})
  const answer = links.ask('b', 'slow', content)
  const reply = () => request.mock.calls[0][1].settle({ outcome: 'value', ...content })
  return { list, links, time, after, answer, reply }
}

const hasEnded = (call) => Promise.race([call.then(() => true), turn(false)])

describe('an unanswered ask', () => {
  it('delays a leave until its answer arrives', async () => {
    const { list, answer, reply } = await asking()
    const left = list.leave(patient)
    expect(await hasEnded(left)).toBe(false)
    reply()
    await left
    expect(await answer).toMatchObject(content)
  })

  it('delays a leave until 250 ms after the call at most', async () => {
    const { list, time, after } = await asking()
    time.ms += 100
    const left = list.leave(patient)
    await turn()
    expect(after).toHaveBeenLastCalledWith(150, expect.any(Function), true)
    after.mock.lastCall[1]()
    await left
  })

  it('does not delay a leave once it is 250 ms old', async () => {
    const { list, time } = await asking()
    time.ms += 250
    expect(await hasEnded(list.leave(patient))).toBe(true)
  })

  it('does not delay a leave again because of a later ask that has ended', async () => {
    const { list, links, time } = await asking()
    time.ms += 200
    await links.ask('a', 'nothing', content)
    time.ms += 50
    expect(await hasEnded(list.leave(patient))).toBe(true)
  })

  it('does not keep the links open after their close', async () => {
    const { list, links } = await asking()
    await links.close()
    expect(list.local.speaks.links).toBeUndefined()
  })
})

it.each([
  ['that has failed at once', 'nobody', 'slow'],
  ['of a store', 'a', 'hearsay:map'],
])('an ask %s is not unfinished work', async (_, to, name) => {
  const { list, links } = await linkedMember('a')
  void links.ask(to, name, content)
  expect(list.internal.unfinished.asks.isEmpty).toBe(true)
})
