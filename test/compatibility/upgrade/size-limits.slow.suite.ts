// Each size limit of docs/reference/limits.md that crosses the network, at exactly its value. Names
// have their maximum size too, because they share a frame with the data.
import { randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { freePort, hearsayOf, root, startAgent, startMember, until } from '../../support/index.ts'
import { slowIt, variants } from '../../support/variants.ts'
import { buildLastRelease } from './release.ts'

const MIB = 1_048_576
const key = randomBytes(32).toString('base64')
const [senderName, receiverName, name] = ['s', 'r', 'n'].map((letter) => letter.repeat(255))

describe.for(variants('this', 'the last'))('A member of %s release receives', (release) => {
  const checkoutOf = async () => (release === 'this' ? root : buildLastRelease())

  async function startAgents(...flags) {
    const hearsay = hearsayOf(await checkoutOf())
    const sender = await startAgent(['--name', senderName, ...flags])
    const join = async (name) => {
      const agent = await startAgent(['--name', name, '--join', sender.gossip, ...flags], {
        hearsay,
      })
      await until('the agent is ready', async () => (await agent.fetch('/readyz')).ok)
      return agent
    }
    return { sender, receiver: await join(receiverName), join }
  }

  it('the largest value, metadata and NDJSON line from an agent', async () => {
    const { sender, receiver, join } = await startAgents('--key', key)
    const [path, value] = [`/v1/kv/${'k'.repeat(512)}`, randomBytes(16 * MIB)]
    const put = await sender.fetch(`${path}?ttl=36500d&trace`, { method: 'PUT', body: value })
    expect(put.status).toBe(200)
    await until(
      'the value arrives',
      async () => (await receiver.fetch(path, { method: 'HEAD' })).ok,
    )
    for (const agent of [receiver, await join('newcomer')]) {
      const copy = await (await agent.fetch(path)).arrayBuffer()
      expect(value.equals(Buffer.from(copy))).toBe(true)
    }

    const meta = 'm'.repeat(512 - 8)
    expect((await sender.fetch('/v1/self/meta', { method: 'PUT', body: meta })).status).toBe(200)
    await until('the metadata arrives', async () =>
      (await (await receiver.fetch(`/v1/members/${senderName}`)).text()).includes(meta),
    )

    const line = JSON.stringify('x'.repeat(MIB - 2))
    const stream = await receiver.fetch(`/v1/topics/${name}`)
    const headers = { 'content-type': 'application/x-ndjson' }
    await until('the subscription arrives', async () => {
      const answer = await sender.fetch(`/v1/topics/${name}`, {
        method: 'POST',
        headers,
        body: `${line}\n`,
      })
      expect(answer.status).toBeLessThan(300)
      return (await answer.json()).receivers > 0
    })
    let events = ''
    for await (const text of stream.body.pipeThrough(new TextDecoderStream())) {
      events += text
      if (events.includes(line)) break
    }
    expect(events.includes(line)).toBe(true)
  })

  slowIt('the largest reliable messages, by link and by stream', async () => {
    // On a loaded machine, compressing 20 MiB of random bytes outlasts the default timeout.
    const { sender, receiver } = await startAgents('--set', 'tcpTimeoutMs=60000')
    const path = `/v1/members/${receiverName}/messages?reliable`
    for (const body of [randomBytes(16 * MIB), randomBytes(20 * MIB)]) {
      expect((await sender.fetch(path, { method: 'POST', body })).status).toBe(202)
      const sent = body.toString('base64')
      await until('the message arrives', () => receiver.events.some(({ bytes }) => bytes === sent))
    }
  })

  it('the largest message, request, answer, map entry, chunk and presence from a process', async () => {
    const address = `127.0.0.1:${await freePort()}`
    // A message may take a sixteenth of the heap.
    const env = {
      HEARSAY_KEY: key,
      HEARSAY_JOIN: address,
      NODE_OPTIONS: '--max-old-space-size=2048',
    }
    const sender = await startMember({
      env: { ...env, HEARSAY_BIND: address },
      options: { name: senderName },
    })
    const receiver = await startMember({
      env: { ...env, HEARSAY_BIND: '127.0.0.1:0' },
      options: { name: receiverName },
      checkout: await checkoutOf(),
    })
    await receiver.run(async (cluster, name) => {
      globalThis.lengths = []
      cluster.handle(name, (data) => data.length)
      cluster.topic(name).subscribe((data) => globalThis.lengths.push(data.length))
      await cluster.topic(name).ready()
    }, name)
    await sender.run((cluster, name) => {
      // The quotes of a JSON text count towards its size.
      globalThis.values = [new Uint8Array(2 ** 24), 'x'.repeat(2 ** 24 - 2)]
      cluster.handle(name, (index) => globalThis.values[index])
    }, name)

    for (const [index, length] of [16 * MIB, 16 * MIB - 2].entries()) {
      const request = (cluster, to, name, index) =>
        cluster.ask(to, name, globalThis.values[index], { timeoutMs: 60_000 })
      expect(await sender.run(request, receiverName, name, index)).toBe(length)

      const answer = async (cluster, to, name, index) =>
        (await cluster.ask(to, name, index, { timeoutMs: 60_000 })).length
      expect(await receiver.run(answer, senderName, name, index)).toBe(length)

      await sender.run(
        (cluster, name, index) => cluster.topic(name).publish(globalThis.values[index]),
        name,
        index,
      )
      expect(await until('the message', () => receiver.run(() => globalThis.lengths.pop()))).toBe(
        length,
      )
    }

    await sender.run(async (cluster, name) => {
      await cluster.map(name).set('k'.repeat(512 - `${name}/`.length), globalThis.values[1])
      cluster.presence(name).track('k', 'm'.repeat(8_192 - '[{"key":"k","meta":""}]'.length))
      await cluster.streams(name).start(name, function* () {
        yield new Uint8Array(2 ** 24 - 1_024)
      })
    }, name)
    const arrived = (what, read) => until(what, () => receiver.run(read, name))
    const entry = (cluster, name) => [...cluster.map(name)][0]?.[1].length
    expect(await arrived('the map entry', entry)).toBe(16 * MIB - 2)
    const presence = (cluster, name) => cluster.presence(name).list()[0]
    expect(JSON.stringify(await arrived('the presence', presence))).toContain('m'.repeat(8_169))
    const chunk = async (cluster, name) => {
      for await (const { data } of (await cluster.streams(name).read(name)) ?? [])
        return data.length
    }
    expect(await arrived('the chunk', chunk)).toBe(16 * MIB - 1_024)
  })
})
