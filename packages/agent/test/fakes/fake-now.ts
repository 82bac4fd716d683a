import { onTestFinished, vi } from 'vitest'

/** Makes `Date.now` or `performance.now` return the test's own time, until the test ends. */
export function fakeNow(source: { now(): number }, now: () => number): void {
  const spy = vi.spyOn(source, 'now').mockImplementation(now)
  onTestFinished(() => spy.mockRestore())
}
