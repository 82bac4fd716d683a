import { expect, test } from 'vitest'
import { NameConflicts } from '../../src/daemon/diagnosis/name-conflicts.ts'
import type { Reachability, Target } from '../../src/daemon/diagnosis/port-probe.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { fakeNow } from '../fakes/fake-now.ts'

/** An agent that has just heard of a second process called `b`. */
function heardOfTwo() {
  const existing = memberOf('b', { port: 1 })
  const list = new FakeMemberlist([existing])
  const ports: Record<number, Reachability> = { 2: 'answers' }
  const reach = {
    probe: async (targets: readonly Target[]) =>
      new Map(targets.map(({ name, port }) => [name, ports[port] ?? 'silent'])),
    [Symbol.dispose]: () => {},
  }
  let now = 1_000
  fakeNow(Date, () => now)
  const conflicts = new NameConflicts(list, reach)
  list.tell({ type: 'conflict', existing, other: memberOf('b', { port: 2 }) })
  now += 500
  return { list, conflicts, ports }
}

const second = [{ name: 'b', at: '127.0.0.1:2', sinceMs: 500 }]

test("The diagnosis keeps reporting a process that uses another member's name until that process closes its port", async () => {
  const { conflicts, ports } = heardOfTwo()
  await conflicts.probe()
  expect(conflicts.report()).toEqual(second)
  ports[2] = 'refused'
  await conflicts.probe()
  expect(conflicts.report()).toEqual([])
})

test('A name conflict is no longer reported once the second process has replaced the original member', () => {
  const { list, conflicts } = heardOfTwo()
  expect(conflicts.report()).toEqual(second)
  list.allMembers = [memberOf('b', { port: 2 })]
  expect(conflicts.report()).toEqual([])
})
