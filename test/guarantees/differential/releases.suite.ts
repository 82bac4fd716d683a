import { expect, it } from 'vitest'
import { buildLastRelease } from '../../compatibility/upgrade/release.ts'
import { createNetwork, startMember, until } from '../../support/index.ts'

const LARGEST = 16 * 2 ** 20

it('a member that runs the last release receives messages of the maximum size, and confirms a subscription', async () => {
  const checkout = await buildLastRelease()
  const network = await createNetwork()
  const [one, other] = network.publish(network.hosts(2))
  const members = await Promise.all([
    startMember({ host: one, checkout }),
    startMember({ host: other }),
  ])
  const [earlier, latest] = members
  for (const member of members) {
    await until('they meet', () => member.run((cluster) => cluster.members.length === 2))
  }
  await earlier.run(async (cluster) => {
    globalThis.sizes = []
    cluster.topic('large').subscribe((data) => globalThis.sizes.push(data.length))
    cluster.topic('large').on('gap', () => globalThis.sizes.push('gap'))
    cluster.topic('later').subscribe(() => undefined)
  })
  // A message that is published while its subscription travels may become a gap. Subscriptions
  // arrive in order, so the later one shows that both are known.
  await until('its subscriptions are known', () =>
    latest.run(async (cluster) => (await cluster.topic('later').publish('')).receivers === 1),
  )
  await latest.run(async (cluster, bytes) => {
    // With its quotes, the text is as large as the bytes.
    const messages = ['a', 'x'.repeat(bytes - 2), 'bb', new Uint8Array(bytes), 'ccc']
    await Promise.all(messages.map((data) => cluster.topic('large').publish(data)))
  }, LARGEST)
  const sizes = await until('the last message arrives', () =>
    earlier.run(() => globalThis.sizes.at(-1) === 3 && globalThis.sizes),
  )
  expect(sizes).toEqual([1, LARGEST - 2, 2, LARGEST, 3])

  await latest.run(async (cluster) => {
    cluster.topic('room').subscribe(() => undefined)
    await cluster.topic('room').ready()
  })
  expect(await earlier.run((cluster) => cluster.topic('room').publish(1))).toEqual({
    receivers: 1,
  })
})
