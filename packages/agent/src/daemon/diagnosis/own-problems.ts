// `doctor` must report every fault that the agent itself knows of. The agent therefore lists
// *problems* in its report. These include its reasons for being unready, and its current warnings.
// A new reason or warning is shown without any change here.
//
// `recent-warnings.ts` leaves out the warnings that are harmless or diagnosed separately.
// `problem-verdicts.ts` turns the problems into verdicts (faults) and notices (minor findings).

import type { KeyValueStore } from '@hearsay/kv'
import { lostSourceRemedy, restartProblems } from '@hearsay/kv/internal'
import type { MemberlistWarning } from '@hearsay/memberlist'
import { isVisitor } from 'hearsay/internal'
import type { DataDirectory } from '../disk/data-directory.ts'
import type { Readiness } from '../lifecycle/readiness.ts'
import type { AgentNode } from '../network/links.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { AbsentMembers } from './absent-members.ts'
import { BlockedPorts } from './blocked-ports.ts'
import { JoinFailure } from './join-failure.ts'
import { RecentWarnings } from './recent-warnings.ts'
import { maxProblems, maxProblemText, type Problem } from './report.ts'
import { Unreadiness } from './unreadiness.ts'

const SAMPLE_MS = 1_000

interface Parts {
  readonly list: AgentMemberlist
  readonly store: KeyValueStore
  readonly node: Pick<AgentNode, 'isLost' | 'localFailure'> | undefined
  readonly data: DataDirectory | undefined
  readonly readiness: Pick<Readiness, 'contact' | 'firstCopy' | 'reasons'>
  readonly forgetFailedMs: number
}

/** Collects the problems of this agent. */
export class OwnProblems implements Disposable {
  readonly absentMembers: AbsentMembers
  readonly blockedPorts: BlockedPorts
  readonly joinFailure: JoinFailure
  readonly warnings = new RecentWarnings()
  private readonly list: AgentMemberlist
  private readonly readiness: Parts['readiness']
  private readonly unreadiness: Unreadiness
  private readonly timer: NodeJS.Timeout

  constructor({ list, store, node, data, readiness, forgetFailedMs }: Parts) {
    this.readiness = readiness
    this.list = list
    this.absentMembers = new AbsentMembers(list, data, forgetFailedMs)
    this.blockedPorts = new BlockedPorts(list, node)
    this.joinFailure = new JoinFailure(list, data?.knownMembers() ?? [])
    this.unreadiness = new Unreadiness(readiness, store)
    list.on('event', (event) => {
      if (event.type === 'warning') this.onWarning(event)
    })
    // Sample regularly, so that even the first call of `doctor` knows how long a problem has
    // lasted.
    this.timer = setInterval(() => {
      this.unreadiness.problems()
      this.blockedPorts.problems()
    }, SAMPLE_MS).unref()
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer)
    this.blockedPorts[Symbol.dispose]()
  }

  /**
   * Returns the current problems. Definite faults (`isCertain`) come first, so that the size limit
   * drops the less important problems.
   */
  report(): Problem[] {
    const sources = [this.blockedPorts, this.joinFailure, this.warnings, this.absentMembers]
    const all = [this.unreadiness, ...sources].flatMap((source) => source.problems())
    return [...this.addressProblems(), ...this.copyProblems(), ...all]
      .sort((a, b) => Number(b.isCertain) - Number(a.isCertain))
      .slice(0, maxProblems)
      .map((problem) => ({ ...problem, text: problem.text.slice(0, maxProblemText) }))
  }

  private addressProblems(): Problem[] {
    const text = this.list.internal.addressProblem
    return text === undefined ? [] : [{ code: 'address-unreachable', text, isCertain: true }]
  }

  private copyProblems(): Problem[] {
    const { contact, firstCopy } = this.readiness
    const names = firstCopy.lostSources
    if (names.length === 0) return contact.touch ? restartProblems(contact.touch) : []
    return [{ code: 'kv-copy-interrupted', text: lostSourceRemedy(names), isCertain: true }]
  }

  private onWarning({ code, text, host, port }: MemberlistWarning): void {
    const member = this.list.members.find(
      (each) => each.host === host && (each.port === port || each.speaks?.links?.port === port),
    )
    if (member !== undefined) {
      // Skip warnings about our own address or about a lost connection to a member, because
      // `report` checks both directly. Also skip warnings about the temporary agent of a CLI
      // command.
      const isCovered = code === 'links-blocked' && this.blockedPorts.isLinkLost(member.name)
      if (member.local || isCovered || isVisitor(member.name)) return
      if (code === 'exchange-failed') this.blockedPorts.exchangeFailed(member)
    }
    this.warnings.add({ code, text, member: member?.name })
  }
}
