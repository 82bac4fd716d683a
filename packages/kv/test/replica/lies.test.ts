import { describe, expect, it } from 'vitest'
import { NumberRanges } from '../../src/replica/number-ranges.ts'
import { Write, type WriteFields } from '../../src/replica/write.ts'
import type { KvMessage } from '../../src/wire/message.ts'
import { encodeMessage } from '../../src/wire/message.ts'
import { canonicalBytes } from '../canonical.ts'
import { World } from '../world.ts'
import type { WorldNode } from '../world-node.ts'

const DAY = 86_400_000
const LARGEST = Number.MAX_SAFE_INTEGER
const text = (value: string): Uint8Array => new TextEncoder().encode(value)

function cluster(tombstoneLifeMs = DAY): { world: World; nodes: WorldNode[] } {
  const world = new World(11, { tombstoneLifeMs, maxSkewMs: 5_000 })
  const nodes = world.cluster(4)
  world.run(2_000)
  for (const node of nodes) node.write(`${node.name}/before`, text('before'))
  world.run(1_000)
  return { world, nodes }
}

/** Delivers a forged message to the victims in the name of the liar. */
function lie(liar: WorldNode, victims: readonly WorldNode[], message: KvMessage): void {
  for (const victim of victims) victim.receive(liar.name, encodeMessage(message))
}

function forged(fields: Partial<WriteFields>): Write {
  return new Write({
    key: 'forged',
    stamp: { ms: 1_700_000_000_000, counter: 0 },
    origin: { id: '0102030405060708', name: 'n9' },
    number: 1,
    isDelete: false,
    expiresAt: 0,
    value: text('forged'),
    ...fields,
  })
}

/** Expects that each honest member can write new and existing keys, before and after a restart. */
function expectHonestWritesToArrive(world: World, honest: readonly WorldNode[]): void {
  for (const moment of ['now', 'later', 'after a restart']) {
    for (const writer of honest) {
      for (const key of [`${writer.name}/${moment}`, `${writer.name}/before`, 'forged']) {
        const write = writer.write(key, text(`${writer.name} ${moment}`))
        world.run(2_000)
        expect(honest.map((node) => node.read(key))).toEqual(
          honest.map(() => `${writer.name} ${moment}`),
        )
        expect(write && writer.isHeldElsewhere(write), 'acknowledged').toBe(true)
      }
    }
    if (moment === 'now') world.run(10_000)
    for (const node of honest) {
      if (moment !== 'later') continue
      node.crash()
      world.run(2_000)
      node.restart()
      world.run(2_000)
    }
  }
  for (const node of honest) expect(canonicalBytes(node)).toBe(canonicalBytes(honest[0]))
}

describe('Writes by honest members still replicate', () => {
  const lies: Readonly<Record<string, (victims: readonly WorldNode[]) => readonly KvMessage[]>> = {
    'writes with the highest sequence number in the name of each member': (victims) =>
      victims.map(({ replica }) => {
        const write = forged({ origin: replica.state.self, number: LARGEST })
        return { type: 'push', toConfirm: [], writes: [write] }
      }),
    'writes of existing keys that are stamped nine years ahead': (victims) =>
      victims.map(({ name, instant }) => {
        const stamp = { ms: Math.floor(instant.wallMs) + 9 * 365 * DAY, counter: 65_535 }
        const writes = [forged({ key: `${name}/before`, stamp }), forged({ stamp })]
        return { type: 'push', toConfirm: [], writes }
      }),
    'a write that is stamped in the year 10889': () => {
      const writes = [forged({ stamp: { ms: 2 ** 48 - 1, counter: 65_535 } })]
      return [{ type: 'push', toConfirm: [], writes }]
    },
    'deletes of all keys': (victims) => {
      const { entries } = victims[0].replica.state
      const writes = [...entries.values()].map(({ key, stamp }) =>
        forged({ key, stamp: { ms: stamp.ms + 1, counter: 0 }, isDelete: true, value: undefined }),
      )
      return [{ type: 'push', toConfirm: [], writes }]
    },
    'a report that all keys were deleted long ago': (victims) => {
      const { entries } = victims[0].replica.state
      return [
        { type: 'deleted', writes: [...entries.values()].map((write) => write.withoutValue()) },
      ]
    },
    'statuses with absurd clock times': () =>
      [0, 2 ** 48].map((clockMs) => ({
        type: 'status',
        sum: 1,
        historySum: 1,
        clockMs,
        question: 0,
        answerTo: 0,
      })),
  }

  it.each(Object.entries(lies))(
    'after a malicious member sends %s',
    { tags: 'slow' },
    (_name, make) => {
      const { world, nodes } = cluster()
      const [one, two, three, liar] = nodes
      const honest = [one, two, three]
      for (const message of make(honest)) lie(liar, honest, message)
      world.run(5_000)
      expectHonestWritesToArrive(world, honest)
    },
  )

  it('after a malicious member sends a history that claims every possible write of every member', () => {
    const { world, nodes } = cluster()
    const [one, two, three, liar] = nodes
    const honest = [one, two, three]
    const before = honest.map(({ replica }) => replica.state.self.id)
    const { history } = liar.replica.state
    const numbers = new NumberRanges([1, LARGEST])
    history.merge(before.map((originId) => ({ originId, numbers })))
    world.run(20_000)
    for (const { replica, events } of honest) {
      expect(before).not.toContain(replica.state.self.id)
      const warnings = events.flatMap((event) => (event.type === 'warning' ? [event.warning] : []))
      expect(warnings.map(({ code }) => code)).toContain('forged')
    }
    expectHonestWritesToArrive(world, honest)
  })
})
