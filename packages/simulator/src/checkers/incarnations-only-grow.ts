import type { KnownMember } from '@hearsay/memberlist/engine'
import type { SimulatedMember } from '../world/member.ts'
import type { Checked, Checker } from './checker.ts'

interface KnownIncarnation {
  readonly host: string
  readonly port: number
  readonly incarnation: number
}

/**
 * Incarnations only grow: a process never lowers the incarnation that it knows for a member, or for
 * itself.
 *
 * A new member may reuse the name of a departed one, with a lower incarnation. So the check starts
 * afresh when a name is forgotten or moves to another address.
 */
export function incarnationsOnlyGrow(world: Checked): Checker {
  /**
   * The last incarnation that each observer knew for each name. The size grows with the square of
   * the number of members.
   */
  const highest = new Map<SimulatedMember, Map<string, KnownIncarnation>>()
  /**
   * The version of each observer's member table when we last checked the whole table. Most tables
   * rarely change, so this saves most of the checks.
   */
  const checkedVersions = new Map<SimulatedMember, number>()

  const check = (observer: SimulatedMember, member: KnownMember): void => {
    const known = highest.getOrInsertComputed(observer, () => new Map())
    const { incarnation, record } = member
    const { host, port } = record
    const name = record.name.text
    const last = known.get(name)
    const isSame = last?.host === host && last.port === port
    const before = isSame ? last.incarnation : 0
    if (incarnation < before) {
      const text = `${observer.name} knew ${name} at incarnation ${before}, and now at ${incarnation}`
      world.violated('incarnations-only-grow', observer, text)
    }
    known.set(name, { host, port, incarnation })
  }

  return {
    processChanged(member) {
      highest.delete(member)
      checkedVersions.delete(member)
    },
    emitted(observer, event) {
      if (event.type === 'forget') highest.get(observer)?.delete(event.member.record.name.text)
      else if ('member' in event) check(observer, event.member)
    },
    look() {
      for (const observer of world.members) {
        if (!observer.isLive || checkedVersions.get(observer) === observer.running.version) continue
        checkedVersions.set(observer, observer.running.version)
        for (const member of observer.running.members()) check(observer, member)
      }
    },
  }
}
