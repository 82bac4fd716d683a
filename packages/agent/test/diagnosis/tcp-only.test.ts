import { expect, test } from 'vitest'
import { TcpOnly } from '../../src/daemon/diagnosis/tcp-only.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { fakeNow } from '../fakes/fake-now.ts'

test('The diagnosis reports a member that answers only over TCP, and stops when the member is gone or the warning no longer recurs', () => {
  const members = [memberOf('b', { port: 1 }), memberOf('c', { port: 2 })]
  const list = new FakeMemberlist(members)
  let now = 1_000
  fakeNow(Date, () => now)
  const tcpOnly = new TcpOnly(list)
  const warn = (port: number): void => {
    const host = '127.0.0.1'
    list.tell({ type: 'warning', code: 'udp-blocked', text: 'Open UDP.', host, port })
  }
  const names = (): string[] => tcpOnly.report().map(({ name }) => name)
  warn(1)
  warn(2)
  expect(names()).toEqual(['b', 'c'])
  now += 70_000
  warn(1)
  expect(tcpOnly.report()).toEqual([
    { name: 'b', sinceMs: 70_000 },
    { name: 'c', sinceMs: 70_000 },
  ])
  now += 6_000
  expect(names()).toEqual(['b'])
  list.allMembers = [memberOf('c', { port: 2 })]
  expect(names()).toEqual([])
})
