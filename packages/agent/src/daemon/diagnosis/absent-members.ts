import type { Member } from '@hearsay/memberlist'
import { isVisitor } from 'hearsay/internal'
import { addressText } from '../../configuration/address.ts'
import { type DataDirectory, savedMemberOf } from '../disk/data-directory.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import type { Problem, Report } from './report.ts'

type Data = Pick<DataDirectory, 'expectedMembers' | 'membersSavedAt'>

/**
 * Tracks the members that were saved before this agent restarted, and have not come back since.
 * After a power cut, no running member has seen them fail, so only the saved list knows of them.
 */
export class AbsentMembers {
  /** The address of each absent member, by name. Entries are only ever removed. */
  private readonly addresses: Map<string, string>
  private readonly startedAt = Date.now()
  private readonly savedAt: number
  private readonly forgetAfterMs: number

  constructor(
    list: Pick<AgentMemberlist, 'members' | 'on'>,
    data: Data | undefined,
    forgetAfterMs: number,
  ) {
    const saved = data?.expectedMembers().map(savedMemberOf) ?? []
    const lasting = saved.filter(({ name }) => !isVisitor(name))
    this.addresses = new Map(lasting.map(({ name, address }) => [name, address]))
    this.savedAt = data?.membersSavedAt() ?? this.startedAt
    this.forgetAfterMs = forgetAfterMs
    for (const member of list.members) this.onJoin(member)
    list.on('event', (event) => {
      if (event.type === 'join') this.onJoin(event.member)
    })
  }

  /** Stops tracking the member. Returns whether it was listed as absent. */
  dismiss(name: string): boolean {
    return this.addresses.delete(name)
  }

  clear(): void {
    this.addresses.clear()
  }

  /**
   * Uses a peer's report to stop tracking members that are not really missing. For example, a
   * member may have left or been dismissed while this agent was down. Only a peer that has been
   * running since we saved our member list can know that.
   */
  learnFrom({ sees, uptimeMs = 0 }: Report): void {
    if (Date.now() - uptimeMs > this.savedAt) return
    for (const name of this.addresses.keys()) {
      if (!sees.some((each) => each.name === name && each.state !== 'left')) this.dismiss(name)
    }
  }

  problems(): Problem[] {
    const sinceMs = Math.max(0, Date.now() - this.startedAt)
    if (sinceMs > this.forgetAfterMs) this.clear()
    return [...this.addresses].map(([member, address]) => {
      const text = `${member} was at ${address}.`
      return { code: 'absent-member', member, text, sinceMs, isCertain: false }
    })
  }

  /**
   * Stops tracking a member that has returned. A different member at the same address counts too,
   * because that usually means a restart under a new name.
   */
  private onJoin({ name, host, port }: Member): void {
    for (const [saved, address] of this.addresses) {
      if (saved === name || address === addressText(host, port)) this.dismiss(saved)
    }
  }
}
