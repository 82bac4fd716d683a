import { expect, it } from 'vitest'
import { Connector } from '../../src/links/connector.ts'
import { linkLimits } from '../../src/links/limits.ts'

const unused = (): never => {
  throw new Error('nothing is dialled here')
}

it('peers that are gone are remembered up to a bound, the latest for longest', () => {
  const limits = { ...linkLimits, absentPeers: 2 }
  const connector = new Connector(
    { name: 'a', instanceId: '0'.repeat(16), random: () => 0, limits },
    {
      dial: unused,
      isNeeded: unused,
      wakeAfter: unused,
      opened: unused,
      closed: unused,
      lost: unused,
      crowded: unused,
      stalling: unused,
    },
  )
  connector.peer('here').isPresent = true
  const forgotten = ['b', 'c', 'd', 'b', 'e'].flatMap((name) =>
    connector.remember(connector.peer(name)).map((peer) => peer.name),
  )
  expect([forgotten, [...connector.peers.keys()]]).toEqual([
    ['b', 'c', 'd'],
    ['here', 'b', 'e'],
  ])
})
