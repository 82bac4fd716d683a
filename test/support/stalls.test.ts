import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { systemClock } from '../../packages/memberlist/src/clock.ts'
import { Process } from './process.ts'
import { ignoreStalls, StallGroup } from './stalls.ts'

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

  it("a stall delays the timer of a child process in the test's group", {
    tags: 'slow',
  }, async () => {
    const code = `process.stdin.on('data', () => setTimeout(() => console.log('fired', Date.now()), 200))
      console.log('ready')`
    const child = new Process([process.execPath, ...new StallGroup().flags, '-e', code])
    onTestFinished(() => child.kill())
    await child.printed('ready')
    child.writeLine('start')
    const stallEndsAt = vi.getRealSystemTime() + 600
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600)
    const [, firedAt] = (await child.printed('fired')).split(' ')
    expect(Number(firedAt)).toBeGreaterThanOrEqual(stallEndsAt)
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
