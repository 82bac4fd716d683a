import type { Members } from '../table/members.ts'
import type { Name } from '../table/registry.ts'

/**
 * `refuses`: the member's watch has closed, and its port refuses connections. `ended`: it has also
 * answered no ping during a whole `CrashCheck`, so we have seen its end.
 */
export type CrashEvidence = 'refuses' | 'ended'

/** What we have seen ourselves of other members' crashes. */
export class Crashes {
  private readonly members: Members
  private readonly byName = new WeakMap<Name, { incarnation: number; evidence: CrashEvidence }>()

  constructor(members: Members) {
    this.members = members
  }

  record(name: Name, incarnation: number, evidence: CrashEvidence): void {
    this.byName.set(name, { incarnation, evidence })
  }

  /** Discards the evidence against a member, for example because the member has answered. */
  discard(name: Name): void {
    this.byName.delete(name)
  }

  /** Evidence does not count against a higher incarnation, which may be a new process. */
  evidenceOf(slot: number): CrashEvidence | undefined {
    const { members } = this
    const known = this.byName.get(members.record(slot).name)
    return known?.incarnation === members.incarnation(slot) ? known.evidence : undefined
  }
}
