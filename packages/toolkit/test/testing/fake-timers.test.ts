import { afterEach, expect, it, vi } from 'vitest'
import { joinCluster } from '../../src/index.ts'
// joinCluster loads this at its first call, which should not count towards a test's time.
import '../../src/start-on-nodejs.ts'

afterEach(() => {
  vi.useRealTimers()
})

it.each(['before', 'after'])(
  'a cluster works with fake timers that are installed %s joining',
  { tags: 'slow' },
  async (when) => {
    if (when === 'before') vi.useFakeTimers()
    await using cluster = await joinCluster({ name: 'faked', thread: false, logger: false })
    if (when === 'after') vi.useFakeTimers()
    cluster.topic('t').subscribe(() => undefined)
    expect(await cluster.topic('t').publish(1)).toEqual({ receivers: 1 })
    await cluster.map('m').set('k', 1)
    const claim = () => cluster.claim('k', { ttlMs: 600_000 })
    expect(await claim()).toBe(true)
    vi.advanceTimersByTime(300_000)
    expect(await claim()).toBe(false)
    vi.advanceTimersByTime(301_000)
    expect(await claim()).toBe(true)
  },
)
