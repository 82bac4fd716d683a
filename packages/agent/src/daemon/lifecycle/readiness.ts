import type { KeyValueStore } from '@hearsay/kv'
import { lacksDescriptors } from '@hearsay/kv/internal'
import type { MemberlistEvent } from '@hearsay/memberlist'
import type { ReadinessReason } from '../../contract/schemas.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { Contact } from './contact.ts'
import { FirstCopy } from './first-copy.ts'
import { JoinRefusal } from './join-refusal.ts'

export const dataGone =
  'The data directory was deleted or has lost files, so this member loses its keys and values when it ends. ' +
  'If no other member has them, save them first with `hearsay kv export`. ' +
  'Then restart it, and import them or let it copy them from the other members.'

const storeWithoutDescriptors =
  'The key/value store takes no writes, because this process has no free file descriptor. ' +
  'Raise its limit (`ulimit -n`). Writes resume automatically once descriptors are free.'

const texts = {
  leaving: () => 'This member is leaving its cluster. Start it again to bring it back.',
  joining: () => 'This member is still joining its cluster. Wait a moment.',
  'name-conflict': () =>
    'Another running process has the same name, and the others know only that one. ' +
    'Give each its own name, or stop one of them.',
  'cut-off': () =>
    'No other member answers, so this one is probably cut off from them, or they all hang. ' +
    'Check its network. If the others are gone for good, dismiss them with `hearsay forget`.',
  store: () =>
    'The key/value store takes no writes, because the disk of the data directory refuses them. ' +
    "The agent's log says why. Free some space or repair the disk, and writes resume automatically.",
  'data-gone': () => dataGone,
  'store-behind': (count: number) =>
    `The key/value store has not yet caught up with ${count} other members. ` +
    'Wait; if it lasts, check that this member reaches them by TCP, also at their gossip port + 1000.',
}

/**
 * Decides whether this agent is ready for clients, and gives the reasons if it is not. An agent
 * that is alone is still ready if it is the cluster's first member, or if its only peer has
 * crashed. In both cases no other agent could serve the clients.
 */
export class Readiness {
  readonly firstCopy: FirstCopy
  readonly contact: Contact
  readonly joinRefusal: JoinRefusal
  isLeaving = false
  /**
   * True while the agent is about to stop but still serves: during `--shutdown-delay`, or after
   * `--require-join` has failed.
   */
  isAboutToLeave = false
  /**
   * True while the first attempt of a join is running. An agent with addresses to join already sets
   * this during its startup.
   */
  isJoining = false
  /**
   * True if the latest join failed and reached no member, so that the agent is still looking for
   * its cluster. It is false if the join was refused because our name is taken.
   */
  isSeeking = false
  /** The addresses that the latest join failed to reach. */
  unreached: readonly string[] = []
  /** True while the data directory is deleted or lacks files of the store. */
  isDataGone = false
  /** The value of the flag `--ready-when-cut-off`. */
  readyWhenCutOff = false
  private readonly list: AgentMemberlist
  private readonly store: KeyValueStore
  /**
   * Whether the store has caught up with the other members once. From then on, falling behind does
   * not make the agent unready, because such a lag is normally short. It is reset when the agent is
   * cut off. It is also reset when a member appears while `firstCopy` is still in progress.
   */
  private hasCaughtUp = false

  constructor(list: AgentMemberlist, store: KeyValueStore) {
    this.list = list
    this.store = store
    this.firstCopy = new FirstCopy(store, this)
    this.joinRefusal = new JoinRefusal(list)
    this.contact = new Contact(list, store, () => {
      this.hasCaughtUp = false
    })
    list.on('event', (event) => this.onEvent(event))
  }

  /** The reasons why the agent is not ready. The list is empty when it is ready. */
  get reasons(): ReadinessReason[] {
    const reasons: ReadinessReason[] = []
    const add = (code: keyof typeof texts, count = 0) =>
      reasons.push({ code, text: texts[code](count) })
    if (this.isLeaving || this.isAboutToLeave) add('leaving')
    const refusal = this.joinRefusal.state
    if (refusal.is === 'refused') reasons.push({ code: 'wrong-key', text: refusal.text })
    else if (this.awaitsMembers) add('joining')
    if (this.list.nameTakenBy !== undefined) add('name-conflict')
    if (this.reportsCutOff) add('cut-off')
    if (this.isDataGone) add('data-gone')
    else if (lacksDescriptors(this.store.refusal?.message ?? '')) {
      reasons.push({ code: 'store', text: storeWithoutDescriptors })
    } else if (this.store.refusal !== undefined) add('store')
    const behind = this.membersAhead
    if (behind > 0) add('store-behind', behind)
    return reasons
  }

  get reportsCutOff(): boolean {
    return this.contact.isCutOff && !this.keepsServing
  }

  private get awaitsMembers(): boolean {
    if (this.joinRefusal.state.is === 'checking') return true
    const isAlone = this.list.members.length <= 1
    return this.firstCopy.expectsCallers || (this.isJoining && isAlone && !this.hasCaughtUp)
  }

  /**
   * Whether `--ready-when-cut-off` keeps this agent ready. An agent without peers cannot tell
   * whether the peers have failed or its own network has, so the operator decides with this flag.
   *
   * The flag also keeps this agent ready while it catches up with peers that come back. Those peers
   * are unready until they have caught up themselves, so otherwise no agent would serve clients.
   */
  private get keepsServing(): boolean {
    return this.readyWhenCutOff && this.firstCopy.isSettled && !this.firstCopy.isIncomplete
  }

  private get membersAhead(): number {
    if (this.hasCaughtUp || this.keepsServing) return 0
    const { full, peersAhead } = this.store.stats()
    // A full store cannot catch up, so its lag does not make the agent unready. The log and
    // `hearsay doctor` report a full store instead.
    if (peersAhead > 0 && !full) return peersAhead
    this.hasCaughtUp = !this.isJoining && !this.isSeeking && !this.contact.isCutOff
    return 0
  }

  private onEvent(event: MemberlistEvent): void {
    if ((event.type === 'join' || event.type === 'update') && !this.firstCopy.isSettled) {
      // An agent counts as caught up while it is alone. A member that appears now may have keys
      // that we lack, so check again.
      this.hasCaughtUp = false
      this.firstCopy.update()
    }
    // The members are saved when one goes away, with the verdict whether we have all keys.
    if (event.type === 'fail' || event.type === 'leave') this.firstCopy.update()
  }
}
