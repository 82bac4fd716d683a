import { expect, type Mock, vi } from 'vitest'
import type { LeaseStore } from '../../../packages/toolkit/src/leases/store/lease-store.ts'
import { coordinatorAt } from './clients.ts'
import type { LocalServer } from './local-server.ts'
import { nameOf } from './server-name.ts'
import { connect, job, never, unique } from './support.ts'

/** Twenty callers repeat their claims without a pause, until the cause is logged. */
export async function floodUntilLogged(leases: LeaseStore, warn: Mock, cause: RegExp) {
  let isLogged = false
  const repeat = async () => {
    while (!isLogged) await leases.claim(job, never()).catch(() => undefined)
  }
  const callers = Array.from({ length: 20 }, repeat)
  try {
    await expect.poll(() => warn.mock.calls.join('\n')).toMatch(cause)
  } finally {
    isLogged = true
    await Promise.all(callers)
  }
}

/**
 * The server goes away, and then refuses the login. Each cause is logged, and costs few connections.
 * @param lockOut returns how to let the user in again
 */
export async function checkBackoff(
  server: Pick<LocalServer, 'port' | 'url'>,
  lockOut: () => Promise<() => Promise<unknown>>,
) {
  const [name, warn] = [await nameOf(server), vi.fn()]
  const { leases } = await connect(coordinatorAt(name.url), unique(), warn)
  await expect.poll(() => leases.claim(job, never())).toBe(true)
  const connectionsUntil = async (cause: RegExp) => {
    const [before, since] = [name.connections, performance.now()]
    name.closeConnections()
    await floodUntilLogged(leases, warn, cause)
    return { count: name.connections - before, seconds: (performance.now() - since) / 1_000 }
  }
  name.port = 1
  const away = await connectionsUntil(/keep failing\. \w+ is unavailable/)
  expect(away.count).toBeLessThan(25 + 20 * away.seconds)
  const letIn = await lockOut()
  name.port = server.port
  const refused = await connectionsUntil(/keep failing\. \w+ cannot be used with these settings/)
  expect(refused.count).toBeLessThan(25 + 2 * refused.seconds)
  await letIn()
  await expect.poll(() => leases.claim(job, never())).toBe(true)
}
