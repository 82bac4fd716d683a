import { expect, it } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { Copier } from './copier.ts'

it.each([
  [true, true],
  [false, false],
])(
  'if the push targets keep the keys in memory (%s), a write asks the other peers for acks: %s',
  (isMapInMemory, isAsked) => {
    const writer = new Copier('agent2')
    const { replica, at } = writer
    replica.memberUp(at, 'agent1')
    for (let n = 0; n < kvLimits.pushPeers; n++) replica.memberUp(at, `app${n}`, { isMapInMemory })
    replica.write(at, 'key', new Uint8Array(1), { ttlMs: 0, acks: 1 })
    writer.write().wait(1_000)
    const asked = []
    replica.core.send = (member) => asked.push(member)
    replica.confirmations.round()
    expect(asked.includes('agent1')).toBe(isAsked)
  },
)
