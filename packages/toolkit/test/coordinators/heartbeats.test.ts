import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { globalClock, systemClock } from '../../../memberlist/src/clock.ts'
import { Heartbeats } from '../../src/coordinators/postgres/heartbeats.ts'

const LEASE_MS = 8_000
let heartbeats: Heartbeats

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  vi.spyOn(systemClock, 'now').mockImplementation(globalClock.now)
  vi.spyOn(systemClock, 'after').mockImplementation(globalClock.after)
  let seed = 1
  vi.spyOn(Math, 'random').mockImplementation(() => {
    seed = (seed * 48_271) % 2_147_483_647
    return seed / 2_147_483_647
  })
})

afterEach(() => {
  heartbeats.close()
  vi.restoreAllMocks()
  vi.useRealTimers()
})

/** Like PostgreSQL, this server remembers only the last statement. Its answers arrive late. */
function releasedTransaction(answerMs: number) {
  let last = { query: 'SELECT fence', at: performance.now() }
  const run = async (query: string) => {
    last = { query, at: performance.now() }
  }
  const warnOnce = vi.fn()
  const query = async () => {
    const idle_ms = `${performance.now() - last.at}`
    const row = { id: '7', state: 'idle in transaction', query: last.query, idle_ms }
    await new Promise((resolve) => setTimeout(resolve, answerMs))
    return [{ ...row, is_expired: 'f', is_released: 't', needs_timeout: 'f' }]
  }
  heartbeats = new Heartbeats({ query, warnOnce } as never, 'shop', LEASE_MS)
  heartbeats.add('7', 'lock', 1n, { session: { send: run }, ownMs: 0, canQueue: true })
  return { use: () => run('UPDATE orders'), warnOnce }
}

describe('a fenced PostgreSQL transaction whose lease has been released', () => {
  it('stops its heartbeats and logs a warning after being unused for 8 × leaseMs', async () => {
    const { warnOnce } = releasedTransaction(2)
    await vi.advanceTimersByTimeAsync(8 * LEASE_MS)
    expect(warnOnce).not.toHaveBeenCalled()
    await vi.advanceTimersByTimeAsync(LEASE_MS / 2)
    expect(warnOnce).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("'error' listener"))
  })

  it('keeps sending heartbeats for an hour if a timer uses it every 20 s', async () => {
    const { use, warnOnce } = releasedTransaction(2)
    await vi.advanceTimersByTimeAsync(1)
    for (let count = 0; count < 180; count++) {
      await vi.advanceTimersByTimeAsync(20_000)
      await use()
    }
    expect(warnOnce).not.toHaveBeenCalled()
  })

  it('keeps sending heartbeats if the process is too busy to tell whether the transaction is in use', async () => {
    const { warnOnce } = releasedTransaction(2_500)
    await vi.advanceTimersByTimeAsync(3_600_000)
    expect(warnOnce).not.toHaveBeenCalled()
  })
})
