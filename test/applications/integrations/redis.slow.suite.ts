// Compares each messaging adapter with the Redis adapter that it replaces, by running the same
// scenario on real processes with both.
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import {
  createNetwork,
  installDebian,
  installNpm,
  startProgram,
  startServer,
  temporaryFolder,
  until,
} from '../../support/index.ts'

const originals = [
  '@graphql-yoga/redis-event-target@4',
  '@qified/redis@0.13',
  '@socket.io/redis-adapter@8',
  'bentocache@1',
  'graphql@17',
  'graphql-redis-subscriptions@2',
  // bentocache and Yoga's event target do not accept ioredis 6.
  'ioredis@5',
  'mqemitter-redis@8',
]

/**
 * The libraries under test. `awaitsSubscription` means that the library can wait for a subscription
 * to take effect. `keepsDates` means that a `Date` stays a `Date` with hearsay, while Redis returns
 * a string. That is the only difference, and the adapter's page documents it.
 */
const hosts = [
  { name: 'socket.io' },
  { name: 'crossws', awaitsSubscription: true },
  { name: 'mqemitter', awaitsSubscription: true, keepsDates: true, redisKeepsDates: true },
  { name: 'graphql-subscriptions', awaitsSubscription: true, keepsDates: true },
  { name: 'graphql-yoga', keepsDates: true },
  { name: 'a GraphQL resolver', keepsDates: true },
  { name: 'cacheable', keepsDates: true },
  { name: 'bentocache' },
]
const range = (count) => Array.from({ length: count }, (_, index) => index)
let program: string

beforeAll(async () => {
  program = join(await installNpm('redis-adapters', ...originals), 'beside-redis.mjs')
  copyFileSync(new URL('beside-redis.mjs', import.meta.url), program)
  const redis = [await installDebian('redis-server'), '--save', '', '--bind', '127.0.0.1']
  // By default Redis disconnects a subscriber that is 32 MB behind, which would make the test
  // depend on the machine's speed.
  const unlimited = ['--client-output-buffer-limit', 'pubsub 0 0 0']
  await startServer([...redis, ...unlimited], 6379, { cwd: temporaryFolder() })
})

async function start(transport, name) {
  const network = await createNetwork()
  const hosts = transport === 'redis' ? [undefined, undefined] : network.publish(network.hosts(2))
  const both = await Promise.all(
    hosts.map((host) => startProgram(program, { host, args: [transport] })),
  )
  await Promise.all(both.map((each) => each.call('open', name)))
  const [publisher, subscriber] = both
  /** Publishes, and returns `[id, bytes, type of the date]` for each message that arrives. */
  const transfer = async (options, expected = options.count) => {
    await publisher.call('publish', options)
    await until(
      'all have arrived',
      async () => (await subscriber.call('countReceived')) >= expected,
    )
    return await subscriber.call('takeReceived')
  }
  /**
   * Publishes probes until a subscription that cannot be awaited is active. A final probe shows
   * that the earlier ones have arrived.
   */
  const probe = async () => {
    await until('the subscription is known', async () => {
      await publisher.call('publish', { count: 1, names: ['b'] })
      return (await subscriber.call('countReceived')) > 0
    })
    await publisher.call('publish', { count: 1, bytes: 2, names: ['b'] })
    await until(
      'the last probe',
      async () => (await subscriber.call('takeReceived')).at(-1)?.[1] === 2,
    )
  }
  return { publisher, subscriber, transfer, probe }
}

// The run on Redis uses none of our code. It shows that the original adapters meet the same
// expectations.
describe.each(['hearsay', 'redis'])('on %s', (transport) => {
  it.each(hosts)('$name neither loses nor reorders messages', async (host) => {
    const { subscriber, transfer, probe } = await start(transport, host.name)
    const idsOf = (messages) => messages.map(([id]) => id)
    await subscriber.call('subscribe', ['a', 'b'])
    if (!host.awaitsSubscription) await probe()

    const keepsDates = transport === 'redis' ? host.redisKeepsDates : host.keepsDates
    const large = await transfer({ count: 1, bytes: 2_000_000 })
    expect(large, 'a payload of 2 MB').toEqual([[0, 2_000_000, keepsDates ? 'object' : 'string']])

    const burst = await transfer({ count: 2_500, bytes: 8_000, isAwaited: true })
    expect(idsOf(burst), 'a burst above the log').toEqual(range(2_500))

    await subscriber.call('block', 500)
    // Two GraphQL subscriptions run concurrently on any transport, so there is no order between
    // them.
    const names = host.name === 'a GraphQL resolver' ? ['a'] : ['a', 'a', 'a', 'b']
    const backlog = await transfer({ count: 1_000, bytes: 1_000, names })
    expect(idsOf(backlog), 'a backlog on two names').toEqual(range(1_000))

    await subscriber.call('subscribe', Array(999).fill('a'))
    const fanned = await transfer({ count: 20, bytes: 1_000 }, 20_000)
    expect(fanned, '1,000 subscribers').toHaveLength(20_000)
    expect(await subscriber.call('gaps')).toBe(0)
  })

  it('socket.io answers 150 clients that each call fetchSockets', async () => {
    const { publisher, subscriber, probe } = await start(transport, 'socket.io')
    await subscriber.call('subscribe', ['a', 'b'])
    await probe()
    await subscriber.call('subscribe', Array(149).fill('a'))
    await publisher.call('subscribe', Array(150).fill('a'))
    expect(await publisher.call('countFromClients')).toEqual(Array(150).fill(300))
  })
})
