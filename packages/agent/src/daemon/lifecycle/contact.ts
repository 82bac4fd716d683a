import type { KeyValueStore } from '@hearsay/kv'
import { copyOf, outOfTouchRemedy, type Touch } from '@hearsay/kv/internal'
import type { Member, MemberlistEvent } from '@hearsay/memberlist'
import { isVisitor } from 'hearsay/internal'
import type { AgentMemberlist } from '../network/memberlist-port.ts'

/**
 * Says whether the agent still hears from its peers. Those are the stores that count for its own
 * store's `Touch`, or all members if it runs with `--kv none` or `--kv go-example`.
 */
export class Contact {
  readonly touch: Touch | undefined
  /** Whether this agent has several peers, and none of them answers. */
  isCutOff = false
  /** Whether other stores may have newer values that cannot reach this agent. */
  isStale = false
  /** Called whenever `isStale` becomes true. */
  onStale: (() => void) | undefined
  private readonly list: AgentMemberlist
  private readonly onCutOff: () => void
  /** The peers that have failed. A lone agent keeps them even when gossip forgets them. */
  private readonly failed = new Set<string>()
  private isUnheard = false

  constructor(list: AgentMemberlist, store: KeyValueStore, onCutOff: () => void) {
    const { touch } = copyOf(store)
    this.touch = touch?.isStarted === true ? touch : undefined
    this.list = list
    this.onCutOff = onCutOff
    this.touch?.listeners.add(() => this.review())
    list.on('event', (event) => this.onEvent(event))
    this.review()
  }

  /** Records whether no member answers. `Diagnosis` knows that before gossip has its verdicts. */
  foundUnheard(isUnheard: boolean): void {
    this.isUnheard = isUnheard
    this.review()
  }

  dismissed(name: string): void {
    this.failed.delete(name)
    this.review()
  }

  /** Whether peers that do not answer still await gossip's verdict, or no `Touch` will judge them. */
  get awaitsVerdicts(): boolean {
    return this.touch === undefined || this.touch.answer.listed > 0
  }

  get remedy(): string {
    const answer = this.touch?.answer
    if (answer?.isInTouch === false) return outOfTouchRemedy(answer.missing)
    return 'Use another agent, or check the network. If the others are gone for good, run `hearsay forget NAME` for each (`hearsay doctor` names them).'
  }

  private get listed(): number {
    return this.touch?.answer.listed ?? this.list.members.length - 1
  }

  private counts({ name, speaks }: Member): boolean {
    return this.touch?.counts(speaks ?? {}) ?? !isVisitor(name)
  }

  private onEvent(event: MemberlistEvent): void {
    if (!('member' in event) || event.type === 'suspect') return
    const { type, member } = event
    if (type === 'fail' && this.counts(member)) this.failed.add(member.name)
    else if (type !== 'forget' || this.listed > 0) this.failed.delete(member.name)
    this.review()
  }

  private review(): void {
    const { failed, isStale: wasStale, isUnheard, touch } = this
    this.isCutOff = isUnheard ? this.listed + failed.size > 1 : failed.size > 1 && this.listed === 0
    this.isStale =
      touch !== undefined && (!touch.answer.isInTouch || (this.isCutOff && this.awaitsVerdicts))
    if (this.isCutOff) this.onCutOff()
    if (this.isStale && !wasStale) this.onStale?.()
  }
}
