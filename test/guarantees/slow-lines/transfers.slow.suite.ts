import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import {
  createNetwork,
  startMember,
  startPostgres,
  startProgram,
  until,
} from '../../support/index.ts'
import { agentOn, createHosts } from './sites.ts'

it.each([
  [12, 400_000, 2_000],
  [12, 20_000, 64],
  [100, 2_000, 64],
])(
  '%i calls of sendReliable with %i bytes all arrive over %i kbit/s',
  async (count, bytes, rate) => {
    const hosts = await createHosts(2)
    const file = new URL('list.mjs', import.meta.url)
    const [sender, receiver] = await Promise.all(hosts.map((host) => startProgram(file, { host })))
    hosts[0].throttle(rate)
    await sender.call('burst', hosts[1].address, count, bytes)
    await expect.poll(() => receiver.events.length).toBe(count)
  },
)

it('a stopping agent hands over a value that needs 13 s on its line', async () => {
  const [near, far] = await createHosts(2)
  const staying = await agentOn(near)
  const stopping = await agentOn(far, staying)
  await expect.poll(stopping.store).toMatchObject({ peers: 1 })
  await until('the agent is ready', async () => (await stopping.fetch('/readyz')).ok)
  far.throttle(2_000)
  await stopping.put('report', 3_100_000)
  await stopping.stop()
  await expect.poll(staying.store, { timeout: 10_000 }).toMatchObject({ keys: 1 })
})

it('a new process gets a map value of 2.5 MB over 2 Mbit/s', async () => {
  const [near, far] = await createHosts(2)
  const first = await startMember({ host: near })
  const value = randomBytes(1_875_000).toString('base64')
  await first.run((cluster, text) => cluster.map('m').set('catalogue', text), value)
  near.throttle(2_000)
  const second = await startMember({ host: far })
  await expect.poll(() => second.run((cluster) => cluster.map('m').has('catalogue'))).toBe(true)
})

it('a process keeps its singleton while it publishes 3 MB to two others over 2 Mbit/s', async () => {
  const network = await createNetwork()
  const hosts = network.publish(network.hosts(3))
  // The renewals share the slow line with the messages.
  const url = (await startPostgres()).url.replace('127.0.0.1', network.gateway)
  const start = (host) => startMember({ host, env: { HEARSAY_COORDINATOR: url } })
  const subscribers = await Promise.all(hosts.slice(1).map(start))
  const publisher = await start(hosts[0])
  await publisher.run(async (cluster) => {
    await cluster.ready({ members: 3 })
    globalThis.lease = await new Promise((runs) => {
      cluster.singleton('s', (lease) => new Promise(() => runs(lease)))
    })
  })
  for (const each of subscribers) {
    await each.run(async (cluster) => {
      globalThis.received = 0
      cluster.topic('t').subscribe(() => globalThis.received++)
      await cluster.topic('t').ready()
    })
  }
  hosts[0].throttle(2_000)
  await publisher.run(async (cluster, data) => {
    for (let count = 0; count < 3_000; count++) await cluster.topic('t').publish(data)
  }, randomBytes(1_024))
  for (const each of subscribers) {
    await expect.poll(() => each.run(() => globalThis.received)).toBe(3_000)
  }
  expect(await publisher.run(() => globalThis.lease.signal.aborted)).toBe(false)
})
