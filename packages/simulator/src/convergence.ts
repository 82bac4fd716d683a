import { isGone } from '@hearsay/memberlist/engine'
import { sameRecord } from './checkers/agreement.ts'
import type { SimulatedMember } from './world/member.ts'
import type { World } from './world/world.ts'

/** Whether every running member sees as many members alive as are really running. */
export function allKnown({ members }: World): boolean {
  const live = members.filter(({ isLive }) => isLive)
  return live.every(({ running }) => running.statistics().members.alive === live.length)
}

/**
 * Checks whether all members agree on the membership. The result is cached until a member table
 * changes, or a process starts or stops.
 */
export class AgreementWatch {
  private seen = ''
  private held = false

  holds(live: readonly SimulatedMember[]): boolean {
    let changes = 0
    let processes = 0
    for (const { running, processNumber, index } of live) {
      changes += running.version
      processes += processNumber * (index + 1)
    }
    const seen = `${live.length} ${processes} ${changes}`
    if (seen !== this.seen) {
      this.seen = seen
      this.held = agreesIn(live)
    }
    return this.held
  }
}

/**
 * Whether the members in `live` agree. Each must list exactly this group as alive, and know every
 * member's current incarnation, address, metadata and versions.
 */
function agreesIn(live: readonly SimulatedMember[]): boolean {
  // Compare the member counts first. That is cheap, and usually enough to find a disagreement.
  for (const { running } of live) {
    const { alive, suspect } = running.statistics().members
    if (alive !== live.length || suspect > 0) return false
  }
  const own = live.map(({ running }) => running.self)
  return live.every(({ running }) =>
    own.every(({ record, incarnation }) => {
      const known = running.member(record.name.bytes)
      if (known === undefined || isGone(known.state)) return false
      return known.incarnation === incarnation && sameRecord(known.record, record)
    }),
  )
}
