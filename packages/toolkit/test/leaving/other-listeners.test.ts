import { expect, it, onTestFinished, vi } from 'vitest'
import { OtherListeners } from '../../src/runtime/other-listeners.ts'

it.each([
  ['in a deploy', 5_000, false, 20_000],
  ['near the end of drainTimeoutMs', 2_000, false, 2_000],
  ['in development', 250, true, 20_000],
])(
  '%s, a shutdown gives another listener for the same signal %i ms to finish, and then warns',
  async (_, waitMs, isHurried, leftMs) => {
    const { kill } = process
    vi.useFakeTimers({ toFake: ['setTimeout'] })
    onTestFinished(() => {
      process.kill = kill
      vi.useRealTimers()
    })
    const warn = vi.fn()
    const reporter = { leftMs, warn, describeRequests: () => '' }
    const finished = new OtherListeners('SIGTERM', 1, isHurried, reporter).finish()
    vi.advanceTimersByTime(waitMs - 1)
    expect(warn).not.toHaveBeenCalled()
    vi.advanceTimersByTime(1)
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('may still be at work'))
    await finished
  },
)
