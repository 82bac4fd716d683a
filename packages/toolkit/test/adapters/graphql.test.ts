import { buildSchema, parse, subscribe } from 'graphql'
import { createPubSub } from 'graphql-yoga'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { HearsayPubSub } from '../../src/adapters/graphql-subscriptions.ts'
import { HearsayEventTarget } from '../../src/adapters/graphql-yoga.ts'
import { type Cluster, type Delivery, joinCluster } from '../../src/index.ts'

let cluster: Cluster

beforeEach(async () => {
  cluster = await joinCluster({ app: 'graphql', thread: false, logger: false, join: [] })
})

afterEach(() => cluster.leave())

it('a topic works as the source of a GraphQL subscription, and unsubscribes when the client does', async () => {
  const prices = cluster.topic<number>('prices')
  const schema = buildSchema('type Query { hello: String } type Subscription { price: Int }')
  const price = schema.getSubscriptionType()?.getFields()['price']
  if (price === undefined) throw new Error('there is one')
  price.subscribe = () => prices
  price.resolve = ({ data }: { readonly data: number } & Delivery) => data
  const results = await subscribe({ schema, document: parse('subscription { price }') })
  if (!(Symbol.asyncIterator in results)) throw new Error(JSON.stringify(results))
  const next = results.next()
  expect(await prices.publish(499)).toEqual({ receivers: 1 })
  expect(await next).toMatchObject({ value: { data: { price: 499 } } })
  await results.return(undefined)
  expect(await prices.publish(500)).toEqual({ receivers: 0 })
})

it('HearsayPubSub delivers a published event to the subscribers of every instance', async () => {
  const pubsubs = [new HearsayPubSub(), new HearsayPubSub()]
  const next = pubsubs.map((each) => each.asyncIterableIterator(['PRICE', 'STOCK']).next())
  await pubsubs[0].publish('OTHER', { other: 1 })
  await pubsubs[0].publish('STOCK', { stock: new Date(7) })
  const value = { stock: new Date(7) }
  expect(await Promise.all(next)).toEqual([
    { value, done: false },
    { value, done: false },
  ])
})

it('HearsayEventTarget delivers an event from GraphQL Yoga to the subscribers of every instance', async () => {
  const open = () =>
    createPubSub<{ price: [shop: string, cents: number] }>({
      eventTarget: new HearsayEventTarget(),
    })
  const pubSubs = [open(), open()]
  const next = pubSubs.map((each) => each.subscribe('price', 'tea').next())
  pubSubs[1].publish('price', 'coffee', 899)
  pubSubs[1].publish('price', 'tea', 499)
  expect(await Promise.all(next)).toEqual([
    { value: 499, done: false },
    { value: 499, done: false },
  ])
})

it('GraphQL subscribers on the publishing server get a payload synchronously, and those on other servers do not see later changes to it', async () => {
  const [one, other] = [new HearsayPubSub(), new HearsayPubSub()]
  const [target, otherTarget] = [new HearsayEventTarget(), new HearsayEventTarget()]
  const here: string[] = []
  const there: string[] = []
  void one.subscribe('BATCH', (batch) => here.push(String(batch)))
  void other.subscribe('BATCH', (batch) => there.push(String(batch)))
  target.addEventListener('batch', (event) => here.push(String((event as CustomEvent).detail)))
  otherTarget.addEventListener('batch', (event) =>
    there.push(String((event as CustomEvent).detail)),
  )
  const batch = [1, 2]
  void one.publish('BATCH', batch)
  target.dispatchEvent(new CustomEvent('batch', { detail: batch }))
  batch.length = 0
  expect(here).toEqual(['1,2', '1,2'])
  await expect.poll(() => [there, here.length]).toEqual([['1,2', '1,2'], 2])
})

it.each([
  ['ERR_DATA', (payload) => Object.assign(payload, { self: payload })],
  ['ERR_TOO_LARGE', () => new Uint8Array(2 ** 24 + 1)],
])('a GraphQL payload that other servers cannot get fails with %s', async (code, make) => {
  const [pubsub, payload] = [new HearsayPubSub(), make({})]
  const yoga = createPubSub({ eventTarget: new HearsayEventTarget() })
  // Yoga's call has returned before the adapter has found its cluster.
  yoga.publish('order', payload)
  for (const _ of ['before it has found the cluster', 'afterwards'])
    await expect(pubsub.publish('ORDER', payload)).rejects.toMatchObject({ code })
  expect(() => yoga.publish('order', payload)).toThrow(expect.objectContaining({ code }))
})

it('a GraphQL publish does not fail a running mutation after the process has left', async () => {
  const pubsub = new HearsayPubSub()
  await pubsub.subscribe('ORDER', () => undefined)
  await cluster.leave()
  await expect(pubsub.publish('ORDER', 1)).resolves.toBeUndefined()
})
