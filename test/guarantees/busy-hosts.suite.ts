// A step of 2.3 s includes its turn of the event loop. A loaded machine stretches that turn from
// 20 ms to 500 ms, which would otherwise take the step past the 2.5 s that a lease allows.
import { expect, it } from 'vitest'
import { createNetwork, startMember } from '../support/index.ts'
import { variants } from '../support/variants.ts'

it('only one host wins a claim or holds a lock when the event loops of all three hosts block at the same time', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  const members = await Promise.all(
    hosts.map((host) => startMember({ host, env: network.sharedFile })),
  )
  await Promise.all(members.map((each) => each.run((cluster) => cluster.ready({ members: 3 }))))
  const busyTick = async (cluster, tick, busyMs) => {
    const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
    block(busyMs)
    const [isWon, held] = await Promise.all([
      cluster.claim(`report ${tick}`, { ttlMs: 600_000 }),
      cluster.lock('ledger', () => {
        const from = Date.now()
        block(200)
        return { from, to: Date.now() }
      }),
    ])
    return { isWon, ...held }
  }
  for (const tick of [0, 1, 2, 3]) {
    const results = await Promise.all(
      members.map((each, index) =>
        each.run(busyTick, tick, 3_000 + ((index + tick) % 3) * 50 * tick),
      ),
    )
    expect(results.filter(({ isWon }) => isWon)).toHaveLength(1)
    const [first, second, third] = results.sort((one, other) => one.from - other.from)
    expect(Math.min(second.from - first.to, third.from - second.to)).toBeGreaterThanOrEqual(0)
  }
})

it.for(variants(0, 1))(
  'host %i keeps its lock while it blocks its event loop for 2.3 s at a time',
  async (index) => {
    const network = await createNetwork()
    const members = []
    for (const host of network.hosts(3)) {
      network.publish([host])
      members.push(await startMember({ host, env: network.sharedFile }))
    }
    await Promise.all(members.map((each) => each.run((cluster) => cluster.ready({ members: 3 }))))
    const wasAborted = await members[index].run((cluster) =>
      cluster.lock('batch', async ({ signal }) => {
        let endsAt = performance.now() + 2_300
        for (let step = 0; step < 5; step++) {
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, endsAt - performance.now())
          endsAt = performance.now() + 2_300
          await new Promise(setImmediate)
        }
        return signal.aborted
      }),
    )
    expect(wasAborted).toBe(false)
  },
)

it('a host that blocks for 2.3 s at a time keeps its lock while a deploy replaces the others', async () => {
  const network = await createNetwork()
  const hosts = network.hosts(5)
  const start = (index) =>
    startMember({ host: network.publish([hosts[index]])[0], env: network.sharedFile })
  const old = [await start(0), await start(1)]
  const holder = await start(2)
  await holder.run(async (cluster) => {
    await cluster.ready({ members: 3 })
    globalThis.granted = new Promise((resolve) => {
      globalThis.holding = cluster.lock('batch', async ({ signal }) => {
        resolve(undefined)
        while (!globalThis.isDone && !signal.aborted) {
          const endsAt = performance.now() + 2_300
          await new Promise(setImmediate)
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, endsAt - performance.now())
        }
        return signal.aborted
      })
    })
    await globalThis.granted
  })
  for (const [index, each] of old.entries()) {
    await start(3 + index)
    await each.run((cluster) => cluster.leave())
  }
  const wasAborted = await holder.run(async () => {
    // A lease that nobody renews has run out by then.
    await new Promise((resolve) => setTimeout(resolve, 8_000))
    globalThis.isDone = true
    return await globalThis.holding
  })
  expect(wasAborted).toBe(false)
})
