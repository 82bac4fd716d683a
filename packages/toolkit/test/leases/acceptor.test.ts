import fc from 'fast-check'
import { expect, it } from 'vitest'
import { CLAIM_RETENTION_MS } from '../../src/leases/lease-store.ts'
import { Acceptor } from '../../src/leases/peers/acceptor.ts'
import { ClaimLog } from '../../src/leases/peers/claim-log.ts'
import { isMajority } from '../../src/leases/peers/quorum.ts'

it('of the two sides of any split, exactly one is a majority', () => {
  fc.assert(
    fc.property(fc.array(fc.boolean(), { minLength: 1, maxLength: 9 }), (sides) => {
      const names = sides.map((_, index) => String(index))
      return (
        isMajority(names, (name) => sides[+name]) !== isMajority(names, (name) => !sides[+name])
      )
    }),
  )
})

it('a full acceptor refuses claims but not leases, until old claims are swept', () => {
  const acceptor = new Acceptor(1)
  acceptor.merge(0, ['old', 10, 'a'])
  const request = { key: 'new', id: 'b', agoMs: 0 }
  expect(acceptor.reserve(0, request).type).toBe('full')
  expect(acceptor.reserve(0, { ...request, key: 'lease', token: 1 }).type).toBe('lent')
  acceptor.sweep(CLAIM_RETENTION_MS + 10)
  expect(acceptor.reserve(CLAIM_RETENTION_MS + 10, request).type).toBe('lent')
})

it('a caller whose reservation has gone to another can neither commit nor win by replication', () => {
  const acceptor = new Acceptor()
  const reserve = (now: number, id: string) =>
    acceptor.reserve(now, { key: 'job', id, agoMs: 0 }).type
  expect([reserve(0, 'a'), reserve(2_999, 'b'), reserve(3_000, 'b')]).toEqual([
    'lent',
    'lent-to',
    'lent',
  ])
  expect(acceptor.commit(3_001, ['job', 60_000, 'a'])).toBe(false)
  expect(acceptor.commit(3_002, ['job', 60_000, 'b'])).toBe(true)
  acceptor.merge(3_003, ['job', 90_000, 'a'])
  expect(reserve(3_004, 'a')).toBe('taken')
})

it('a cursor reads each live claim once, while the log is swept', () => {
  const log = new ClaimLog()
  const live: string[] = []
  for (let index = 0; index < 5_500; index++) {
    const isLive = index > 1_500 && index % 3 === 0
    log.put(0, `job ${index}`, 'a', isLive ? 1e9 : 0)
    if (isLive) live.push(`job ${index}`)
  }
  const read: string[] = []
  for (let page = log.after(1e6, 0); ; page = log.after(1e6, page.cursor)) {
    read.push(...page.claims.filter(([, leftMs]) => leftMs > 0).map(([key]) => key))
    log.sweep(1e6, 3)
    if (page.isLast) break
  }
  expect([read, log.size]).toEqual([live, live.length])
})
