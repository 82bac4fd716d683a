import { generateKeyPairSync } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { Mempool } from '../../../examples/mempool/mempool.ts'
import { idOf, pay } from '../../../examples/mempool/transaction.ts'

const wallet = generateKeyPairSync('ed25519')
const payment = () => pay(wallet, 'shop', 5)

describe('the mempool example', () => {
  it('accepts two payments with equal content, but not the same payment twice', () => {
    const node = new Mempool(() => undefined)
    const [first, second] = [payment(), payment()]
    expect([first, second, first].map((each) => node.take(each))).toEqual([true, true, false])
  })

  it('drops a payment that a block confirms, even if gossip delivers it later', () => {
    const node = new Mempool(() => undefined)
    const [early, late, open] = [payment(), payment(), payment()]
    for (const each of [early, open]) node.take(each)
    node.confirm([early, late].map(idOf))
    for (const each of [early, late]) node.take(each)
    expect([...node.waiting.values()]).toEqual([open])
  })

  it('refuses a payment while it is full, and takes it after the next block', () => {
    const node = new Mempool(() => undefined)
    const next = payment()
    for (let id = 0; id < 5_000; id++) node.waiting.set(String(id), new Uint8Array())
    expect(node.take(next)).toBe(false)
    node.confirm(['0'])
    expect(node.take(next)).toBe(true)
  })

  it('refuses a payment that does not fit into a packet', () => {
    expect(new Mempool(() => undefined).take(pay(wallet, '店'.repeat(500), 5))).toBe(false)
  })
})
