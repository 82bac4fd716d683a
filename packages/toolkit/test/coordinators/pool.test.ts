import { systemClock } from '@hearsay/memberlist/internal'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { CurrentServer } from '../../src/coordinators/database/current-server.ts'
import { Pool } from '../../src/coordinators/database/pool.ts'

afterEach(() => vi.restoreAllMocks())

describe('the pool of SQL connections, when a call from 1 s to 2 s times out,', () => {
  it.each([
    ['renewal', 900, 1],
    ['renewal', 1_400, 1],
    ['renewal', 1_600, 0],
    ['claim', 900, 1],
    ['claim', 1_400, 0],
  ])('after a %s, gives a connection that answered at %i ms %i pings', async (call, at, pings) => {
    const now = vi.spyOn(systemClock, 'now').mockReturnValue(1_000)
    const ping = vi.fn(async () => undefined)
    const createConnection = () => ({
      answeredAt: at,
      isClosed: false,
      server: undefined,
      open: async () => undefined,
      ping,
      cancel: async () => true,
      close: () => undefined,
    })
    const pool = new Pool({ createConnection, harmless: [] }, new CurrentServer(), vi.fn())
    const timeout = new AbortController()
    let end = () => undefined
    const hang = () => new Promise((resolve) => (end = resolve))
    const hanging = pool.run(hang, timeout.signal, call === 'renewal')
    await pool.run(async () => undefined, new AbortController().signal, false)
    await new Promise(setImmediate)

    now.mockReturnValue(2_000)
    timeout.abort()
    expect(ping).toHaveBeenCalledTimes(pings)
    end()
    await hanging
    await pool.close()
  })
})
