import { connect } from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Store } from '../../../examples/key-value/store.ts'
import { runOnSources } from '../../../packages/memberlist/test/shell/programs.ts'
import { VirtualCluster } from '../../../packages/memberlist/test/shell/virtual-cluster.ts'

async function members(count) {
  const cluster = new VirtualCluster()
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const stores = Array.from({ length: count }, () => new Store())
  for (const [index, store] of stores.entries()) {
    const list = await cluster.start(`n${index}`, { delegate: store.delegate })
    store.attach(list)
    if (index > 0) await cluster.join(list, cluster.members[0])
  }
  await cluster.until(() => cluster.members.every((list) => list.members.length === count))
  const settled = async (key) => {
    await cluster.elapse(300)
    return [...new Set(stores.map((store) => store.get(key)))]
  }
  return { cluster, stores, settled }
}

describe('the key/value example', () => {
  it('keeps the later of two quick writes, from one member or from two', async () => {
    const { cluster, stores, settled } = await members(2)
    stores[0].write('add', 'same', 'a longer value goes first')
    stores[0].write('add', 'same', 'later')
    expect(await settled('same')).toEqual(['later'])

    stores[0].write('add', 'other', 'earlier')
    await cluster.until(() => stores[1].get('other') === 'earlier')
    stores[1].write('del', 'other')
    expect(await settled('other')).toEqual([''])
  })

  it('ends up with the same value on every member after two simultaneous writes', async () => {
    const { stores, settled } = await members(3)
    for (const [index, store] of stores.entries()) store.write('add', 'key', String(index))
    expect(await settled('key')).toEqual(['2'])
  })

  it('spreads a write to all members, even if one broadcast cannot reach them all', async () => {
    const { stores, settled } = await members(7)
    stores[0].write('add', 'key', 'value')
    expect(await settled('key')).toEqual(['value'])
  })

  it('drops messages that it cannot read', async () => {
    const { cluster, stores, settled } = await members(2)
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined)
    onTestFinished(() => warn.mockRestore())
    for (const text of ['d{', 'd[null]', 'd7'])
      await cluster.members[0].send('n1', Buffer.from(text))
    stores[0].write('add', 'key', 'value')
    expect(await settled('key')).toEqual(['value'])
    expect(warn).toHaveBeenCalledTimes(3)
  })

  it('accepts a key that is not percent-encoded, and rejects an oversized value and an invalid path', {
    tags: 'slow',
    timeout: 120_000,
  }, async () => {
    const program = runOnSources('examples/key-value/main.ts', '--port', '0')
    onTestFinished(() => program.kill())
    const address = (await program.printed(/^http /)).replace(' ', '://')
    await fetch(`${address}/add?key=a&val=small`)
    expect((await fetch(`${address}/add?key=a&val=${'x'.repeat(2_000)}`)).status).toBe(413)
    expect((await fetch(`${address}//`)).status).toBe(400)
    expect(await (await fetch(`${address}/get?key=a`)).text()).toBe('small')
    const asCurl = async (target) => {
      const socket = connect(Number(new URL(address).port), '127.0.0.1')
      socket.write(`GET ${target} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
      return Buffer.concat(await socket.toArray()).toString()
    }
    expect(await asCurl('/add?key=城市&val=北京')).toMatch(/^HTTP\/1.1 200 /)
    expect(await asCurl('/get?key=城市')).toMatch(/\r\n\r\n北京$/)
    expect(await (await fetch(`${address}/get?key=城市`)).text()).toBe('北京')
  })
})
