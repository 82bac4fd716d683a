// @module-tag slow
import { Buffer } from 'node:buffer'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { LinkNode, linkPorts } from '../../src/links/sockets/link-node.ts'
import { Keyring } from '../../src/wire/keyring.ts'

ignoreStalls()

const HOST = '127.0.0.1'
const OLD = new Uint8Array(32).fill(7)
const NEW = new Uint8Array(32).fill(8)
const open: LinkNode[] = []

afterEach(async () => {
  await Promise.all(open.splice(0).map((node) => node.close(1_000)))
})

/** A node that notes what it hears, and says when it has heard so much. */
async function start(name: string, ports = [0]) {
  const keyring = new Keyring([OLD, NEW])
  const heard: string[] = []
  const waiting: { readonly count: number; readonly done: () => void }[] = []
  const note = (text: string): void => {
    heard.push(text)
    for (const { count, done } of waiting) if (heard.length >= count) done()
  }
  const node = await LinkNode.open({
    name,
    host: '127.0.0.1',
    hosts: [HOST],
    ports,
    security: {
      label: Buffer.from('test'),
      keyring,
      verifyIncoming: true,
      verifyOutgoing: true,
    },
    deliver: (topic, from, { data }) => {
      note(`${topic} ${from} ${Buffer.from(data).toString()}`)
    },
    requested: () => undefined,
    warn: () => undefined,
    gap: (topic, from, reason) => {
      note(`${topic} ${from} (${reason})`)
    },
  })
  open.push(node)
  const hears = (count: number): Promise<string[]> =>
    new Promise((resolve) => {
      const done = (): void => {
        resolve(heard)
      }
      waiting.push({ count, done })
      if (heard.length >= count) done()
    })
  const publish = (topic: string, text: string): void => {
    node.publish([{ topic, count: 1, form: 0, data: Buffer.from(text), settle: () => undefined }])
  }
  return { name, node, keyring, heard, hears, publish }
}

async function cluster(...names: string[]) {
  const members = await Promise.all(names.map((name) => start(name)))
  for (const { node } of members) {
    for (const other of members) {
      if (other.node !== node) node.present(other.name, HOST, other.node.port)
    }
  }
  return members
}

/** b has heard "first" from a, so their link is open. */
async function linked() {
  const [a, b] = await cluster('a', 'b')
  b.node.subscribe('t')
  a.publish('t', 'first')
  await b.hears(1)
  return [a, b]
}

describe('links on real sockets', () => {
  it('deliver every message to every subscriber in order, while all members publish', async () => {
    const members = await cluster('a', 'b', 'c')
    for (const { node } of members) node.subscribe('t')
    for (let number = 0; number < 500; number++) {
      for (const { publish } of members) publish('t', String(number))
      if (number % 50 === 0) await new Promise((resolve) => setImmediate(resolve))
    }
    for (const { name, hears } of members) {
      const heard = await hears(1_000)
      for (const other of ['a', 'b', 'c'].filter((each) => each !== name)) {
        expect(heard.filter((text) => text.startsWith(`t ${other}`))).toEqual(
          Array.from({ length: 500 }, (_, number) => `t ${other} ${number}`),
        )
      }
    }
  })

  it('deliver the messages published just before leaving, without a gap', async () => {
    const [a, b] = await linked()
    a.publish('t', 'x'.repeat(900_000))
    a.publish('t', 'last')
    await a.node.close(5_000)
    expect((await b.hears(3)).map((text) => text.slice(0, 10))).toEqual([
      't a first',
      't a xxxxxx',
      't a last',
    ])
    b.node.absent('a', true)
    expect(b.heard).toHaveLength(3)
  })

  it('count a large message in waitingBytes until its last part has been sent', async () => {
    const [a] = await linked()
    a.publish('t', 'x'.repeat(900_000))
    expect(a.node.states[0].waitingBytes).toBeGreaterThan(900_000)
  })

  it('deliver messages while requests keep the socket full', async () => {
    const [a, b] = await linked()
    const data = new Uint8Array(60_000)
    const question = {
      handler: 'h',
      key: undefined,
      timeoutMs: 60_000,
      form: 1,
      data,
      settle: () => undefined,
    }
    for (let turn = 0; turn < 100 && b.heard.length < 2; turn++) {
      for (let count = 0; count < 10; count++) a.node.request('b', question)
      if (turn === 3) a.publish('t', 'second')
      await new Promise((resolve) => setImmediate(resolve))
    }
    expect(b.heard).toEqual(['t a first', 't a second'])
  })

  it('reconnect with another gossip key when the key in use is removed, and lose no message', async () => {
    const [a, b] = await linked()
    // The link's age tells it from its successor.
    vi.advanceTimersByTime(10)
    a.publish('t', 'x'.repeat(900_000))
    for (const { keyring } of [a, b]) {
      keyring.use(NEW)
      keyring.remove(OLD)
    }
    const removedAt = performance.now()
    const isFormer = (): boolean => {
      const [link] = a.node.states
      return link === undefined || link.openMs > performance.now() - removedAt
    }
    while (isFormer()) await new Promise((resolve) => setTimeout(resolve, 20))
    a.publish('t', 'last')
    const heard = (await b.hears(3)).map((text) => text.slice(0, 8))
    expect(heard).toEqual(['t a firs', 't a xxxx', 't a last'])
  })
})

it('if the link port is in use, a member falls back to one of the next hundred ports', async () => {
  const ports = []
  for (let count = 0; count < 12; count++) {
    ports.push((await start('a', linkPorts(undefined, 20_000))).node.port)
  }
  expect(ports.filter((port) => port < 21_000 || port > 21_099)).toEqual([])
  expect(linkPorts(undefined, 64_534)).toEqual([65_534, 65_535, 0])
})
