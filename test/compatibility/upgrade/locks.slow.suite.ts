import { expect, it } from 'vitest'
import { createNetwork, startMember } from '../../support/index.ts'
import { buildRelease, RELEASES } from './release.ts'

/** Resolves at its first turn, and then keeps asking. */
function keepLocking(cluster) {
  return new Promise((resolve) => {
    const work = () => new Promise((done) => setTimeout(() => done(resolve(true)), 20))
    const next = () => void cluster.lock('ledger', work).then(next, () => undefined)
    next()
  })
}

it('a process that runs hearsay 0.2 eventually gets a lock, even if newer processes keep competing for it', async () => {
  const [network, checkout] = await Promise.all([createNetwork(), buildRelease(RELEASES['0.2'])])
  const all = []
  for (const from of [undefined, undefined, undefined, checkout]) {
    all.push(await startMember({ host: network.publish(network.hosts(1))[0], checkout: from }))
  }
  await Promise.all(all.map((each) => each.run((cluster) => cluster.ready({ members: 4 }))))
  await Promise.all(all.slice(0, 3).map((each) => each.run(keepLocking)))
  const locking = all[3].run((cluster) =>
    cluster.lock('ledger', () => 'ran', { timeoutMs: 20_000 }),
  )
  expect(await locking).toBe('ran')
})
