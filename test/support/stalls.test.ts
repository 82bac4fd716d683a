import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { systemClock } from '../../packages/memberlist/src/clock.ts'
import { ignoreStalls } from './stalls.ts'

const realClock = { ...systemClock }

describe('while stalls are ignored', () => {
  ignoreStalls()

  it("a stall does not fire a member's timer", async () => {
    const task = vi.fn()
    systemClock.after(30, task)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40)
    await nextTurn()
    await nextTurn()
    expect(task).not.toHaveBeenCalled()
  })

  it('time passes by itself', async () => {
    const startedAt = systemClock.now()
    await new Promise((resolve) => setTimeout(resolve, 10))
    expect(systemClock.now() - startedAt).toBeGreaterThanOrEqual(10)
  })

  it('each reading of the clock is later than the one before', () => {
    expect(systemClock.now()).toBeLessThan(systemClock.now())
  })
})

it('later tests have the real clock again', () => {
  expect(systemClock).toEqual(realClock)
})
