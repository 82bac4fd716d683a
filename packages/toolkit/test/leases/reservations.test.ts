import { expect, it, onTestFinished, vi } from 'vitest'
import { CoordinatedStore } from '../../src/leases/switch/coordinated-store.ts'
import { Reservations } from '../../src/leases/switch/reservations.ts'
import { deployWithCoordinator, forever } from './support.ts'

it("a process passes the same lease object to release() as to renew() after losing the lease, so that the lease's reservation with the peers can be found", async () => {
  const renew = vi.spyOn(CoordinatedStore.prototype, 'renew')
  const release = vi.spyOn(Reservations.prototype, 'release')
  onTestFinished(() => void vi.restoreAllMocks())
  const { world, all } = await deployWithCoordinator(1)
  const carts = all[0].cluster.objects('cart', { open: () => ({ forever }), stuckMs: 5_000 })
  await expect(carts.get('ann').forever()).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
  await world.advance(100)
  expect(release.mock.calls[0][0]).toMatchObject({ isLost: true })
  expect(release.mock.calls[0][0]).toBe(renew.mock.calls[0][0][0])
})
