import { Engine, goRules } from '@hearsay/memberlist/engine'
import { PacketBuilder, Writer, writeAlive } from '@hearsay/memberlist/wire'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkerNames } from '../../src/checkers/all.ts'
import type { CheckerName, Scenario } from '../../src/scenario.ts'
import { Run } from '../../src/simulate.ts'
import type { SimulatedMember } from '../../src/world/member.ts'
import type { World } from '../../src/world/world.ts'
import { ActionEvent } from '../../src/world/world-event.ts'
import { smallScenario } from '../small-scenario.ts'

/** The checkers that say something of a run in which that is done at that time. */
function violated(scenario: Scenario, at = 0, spoil?: (world: World) => void): string[] {
  const run = new Run(scenario, 7, { stopAtViolation: false })
  const { world } = run
  if (spoil !== undefined) world.schedule(at, new ActionEvent(() => spoil(world)))
  return [...new Set(run.run().violations.map(({ checker }) => checker))]
}

/** Breaks what the observer knows of that member, which no call of its engine could do. */
function setIncarnation(observer: SimulatedMember, subject: SimulatedMember, to: number): void {
  const { members } = observer.running['core']
  members.setIncarnation(members.find(subject.nameBytes, 0, subject.nameBytes.length), to)
}

/** An alive message about one that crashed, out of nowhere. */
function revive(world: World): void {
  const [teller, , crashed] = world.members
  const writer = new Writer(256)
  const address = Uint8Array.of(10, 0, 0, 3)
  const versions = Uint8Array.of(1, 5, 2, 0, 0, 0)
  writeAlive(writer, 2 ** 30, crashed.nameBytes, address, crashed.port, undefined, versions)
  const builder = new PacketBuilder(world.security)
  builder.begin(1_400)
  builder.add(writer.take())
  const packet = builder.finish(false)
  for (const member of world.members) world.send(teller, packet, member.host)
}

const broken: Partial<Record<CheckerName, () => string[]>> = {
  // With Go's rules nobody tries failed members again.
  'no-healthy-member-failed': () =>
    violated(
      smallScenario([{ at: 0, do: 'partition', who: [0, 1], kind: 'whole' }], { rules: goRules }),
    ),
  agreement: () =>
    violated(smallScenario(), 19_990, ({ members: [observer, subject] }) => {
      setIncarnation(observer, subject, 2 ** 30)
    }),
  // It crashes when there is no time left to notice.
  completeness: () =>
    violated(smallScenario([{ at: 9_900, do: 'crash', who: [2] }], { livenessMs: 200 })),
  // Ours ask its address first.
  'no-resurrection': () =>
    violated(
      smallScenario([{ at: 0, do: 'crash', who: [2] }], { livenessMs: 80_000, rules: goRules }),
      75_000,
      revive,
    ),
  'incarnations-only-grow': () =>
    violated(smallScenario(), 5_500, ({ members: [observer, subject] }) => {
      setIncarnation(observer, subject, 1)
      // Put right before anybody else could notice.
      observer.after(1_000, () => {
        setIncarnation(observer, subject, subject.running.self.incarnation)
      })
    }),
  bounded: () =>
    violated(smallScenario(), 5_500, ({ members: [member] }) => {
      for (let index = 0; index < 1_000; index++) {
        member.setTimer({ kind: 'relay-end', task: {} as never }, 100_000)
      }
    }),
  'replicas-converge': () =>
    violated(smallScenario([], { keyValue: true }), 19_990, ({ members: [member] }) => {
      const entries = member.application?.keyValue?.replica.state.entries
      const [write] = entries?.values() ?? []
      entries?.remove(write)
    }),
  // A message that has a number and is never sent.
  'topics-delivered': () =>
    violated(smallScenario([{ at: 0, do: 'publish', who: [0], everyMs: 500 }]), 5_200, (world) => {
      world.topicRecords[0].publishedAt.push(world.now)
    }),
  // One member keeps changing its metadata.
  quiet: () =>
    violated(smallScenario([], { endsAfterMs: 160_000 }), 125_000, ({ members: [member] }) => {
      for (let afterMs = 0; afterMs < 36_000; afterMs += 100) {
        member.after(afterMs, () =>
          member.running.updateMeta(member.now, Uint8Array.of(afterMs / 100)),
        )
      }
    }),
  // Nothing carries messages.
  'messages-delivered': () =>
    violated(
      smallScenario([{ at: 1_000, do: 'broadcast', who: [0] }], {
        settings: {
          gossipNodes: 0,
          probeIntervalMs: 0,
          pushPullIntervalMs: 0,
          reconnectIntervalMs: 0,
        },
      }),
    ),
}

describe("the simulator's checkers", () => {
  it.each(checkerNames)(
    'report a violation only from the checker %s when its invariant is broken',
    { tags: 'slow' },
    (name) => {
      expect(broken[name]?.()).toEqual([name])
    },
  )

  it('report that a cluster is not quiet if it keeps opening streams', { tags: 'slow' }, () => {
    const spoil = ({ members: [member, other] }: World) => {
      const request = { kind: 'push-pull', record: other.running.self.record } as const
      for (let afterMs = 0; afterMs < 40_000; afterMs += 200) {
        member.after(afterMs, () => member.openStream(request))
      }
    }
    expect(violated(smallScenario([], { endsAfterMs: 160_000 }), 125_000, spoil)).toEqual(['quiet'])
  })

  it('report no violation for a correct run', () => {
    const steps = [
      { at: 1_000, do: 'crash', who: [4] },
      { at: 2_000, do: 'broadcast', who: [1] },
      { at: 3_000, do: 'leave', who: [3] },
      { at: 4_000, do: 'update-meta', who: [2] },
    ] as const
    expect(violated(smallScenario(steps, { keyValue: true }))).toEqual([])
  })
})

it('the checkers copy member tables no more often in a long fault-free simulation than in a short one', () => {
  const members = vi.spyOn(Engine.prototype, 'members')
  onTestFinished(() => members.mockRestore())
  const copiesIn = (livenessMs: number) => {
    members.mockClear()
    expect(violated(smallScenario([], { livenessMs }))).toEqual([])
    return members.mock.calls.length
  }
  expect(copiesIn(20_000)).toBe(copiesIn(5_000))
})
