import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { isReplaced } from '@hearsay/kv/internal'
import { channels, type Member, type MemberlistEvent } from '@hearsay/memberlist'
import { isVisitor } from 'hearsay/internal'
import type { MemberJson } from '../../contract/schemas.ts'
import { memberJson } from '../events/member-json.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'

/** Beyond this many failed members, the one that was recorded first is forgotten. */
const maxFailures = 1_000

export interface LastSeen {
  readonly by: string
  readonly at: number
}

interface Failure {
  readonly member: MemberJson
  /** Whether the member was known to have a replica of the key/value store. */
  readonly keepsMap: boolean
  /** False if the member was known to have no store, or to be a program without a disk. */
  readonly mayKeepKeys: boolean
  readonly since: number
  seen: LastSeen | undefined
}

export interface FailureTrackerOptions {
  readonly list: Pick<
    AgentMemberlist,
    'allMembers' | 'keyring' | 'local' | 'member' | 'members' | 'on'
  >
  readonly forgetAfterMs: number
  /**
   * Called when a failed member is dismissed, expires, loses its address to another member, or is
   * dropped because of `maxFailures`.
   */
  readonly onForgotten: (member: MemberJson) => void
}

/**
 * Remembers failed members. The gossip protocol soon forgets them, but an operator who looks an
 * hour later must still see which members are missing. A member is normally kept until it returns,
 * is dismissed, or expires after `forgetAfterMs`.
 *
 * Without a gossip key, member names can be forged. In that case, a member that never answered a
 * direct probe is forgotten when the protocol forgets it.
 */
export class FailureTracker implements Disposable {
  private readonly options: FailureTrackerOptions
  /**
   * The failed members by name, in the order in which they were recorded. At most `maxFailures` are
   * kept.
   */
  private readonly failures = new Map<string, Failure>()
  /**
   * When each member was dismissed, so that other agents' reports do not bring it back. At most
   * `maxFailures` entries are kept.
   */
  private readonly dismissed = new Map<string, number>()
  /**
   * When each member last answered one of our direct probes. An entry is removed when the gossip
   * protocol forgets its member, which limits the size.
   */
  private readonly heard = new Map<string, number>()
  /**
   * The members that this agent has suspected since its last successful direct probe. An ack to any
   * direct probe clears the whole set. Until then, a name stays even if the member is forgotten.
   */
  private readonly silent = new Set<string>()

  constructor(options: FailureTrackerOptions) {
    this.options = options
    for (const member of options.list.allMembers) {
      if (member.state === 'failed' && !this.isReplaced(member))
        this.add(member, member.since, undefined)
    }
    options.list.on('event', (event) => this.onEvent(event))
    subscribe(channels.probe.name, this.probed)
  }

  [Symbol.dispose](): void {
    unsubscribe(channels.probe.name, this.probed)
  }

  heardAt(name: string): number | undefined {
    return this.heard.get(name)
  }

  /**
   * True if this agent has raised a suspicion, and none of its direct probes has been acked since.
   * The agent's own network may then be down.
   */
  get hasUnansweredProbes(): boolean {
    return this.silent.size > 0
  }

  /** All members that the protocol knows, plus the failed members that it has forgotten. */
  get members(): MemberJson[] {
    const others = this.options.list.allMembers.filter(({ state }) => state !== 'failed')
    return [...others.map((member) => memberJson(member)), ...this.failed]
  }

  get failed(): MemberJson[] {
    const first = Date.now() - this.options.forgetAfterMs
    for (const [name, { since }] of this.failures) if (since < first) this.forget(name)
    return [...this.failures.values()].map(failureJson)
  }

  /**
   * The names of the failed members that are known to have a replica of the store. They lack all
   * writes since their failure.
   */
  get replicas(): readonly string[] {
    return [...this.failures].flatMap(([name, { keepsMap }]) => (keepsMap ? [name] : []))
  }

  /** The names of the failed members that may come back with writes that we have not seen. */
  get stores(): readonly string[] {
    return this.failed.flatMap(({ name }) => (this.failures.get(name)?.mayKeepKeys ? [name] : []))
  }

  find(name: string): MemberJson | undefined {
    const failure = this.failures.get(name)
    if (failure !== undefined) return failureJson(failure)
    const member = this.options.list.member(name)
    return member === undefined || member.state === 'failed' ? undefined : memberJson(member)
  }

  isRemembered(name: string): boolean {
    return this.failures.has(name)
  }

  dismiss(name: string): boolean {
    this.dismissed.delete(name)
    this.dismissed.set(name, Date.now())
    if (this.dismissed.size > maxFailures) this.dismissed.delete(first(this.dismissed))
    return this.forget(name)
  }

  /** Records a failure that another member reports, unless our own knowledge contradicts it. */
  adopt(member: MemberJson, since: number, seen: LastSeen | undefined): void {
    const { name } = member
    const known = this.options.list.member(name)
    const isElsewhere = known !== undefined && known.state !== 'failed'
    const wasDismissed = (this.dismissed.get(name) ?? 0) >= since
    const isInvented = seen === undefined && this.options.list.keyring === undefined
    if (isInvented || isElsewhere || wasDismissed || this.isReplaced(member)) return
    const failure = this.failures.get(name)
    if (failure === undefined) this.add(member, since, seen)
    else if (seen !== undefined && seen.at > (failure.seen?.at ?? 0)) failure.seen = seen
  }

  private onEvent(event: MemberlistEvent): void {
    switch (event.type) {
      case 'suspect':
        if (event.from === this.options.list.local.name && !isVisitor(event.member.name))
          this.silent.add(event.member.name)
        return
      case 'fail': {
        const { name, since } = event.member
        const at = this.heard.get(name)
        const seen = at === undefined ? undefined : { by: this.options.list.local.name, at }
        this.add(event.member, since, seen)
        // A successor may have joined before this verdict. The other listeners must get `fail`
        // first, or they would count the member again after it was forgotten.
        if (this.isReplaced(event.member)) queueMicrotask(() => this.forgetReplaced())
        return
      }
      case 'join':
        this.failures.delete(event.member.name)
        this.forgetReplaced()
        return
      case 'alive':
      case 'leave':
        this.failures.delete(event.member.name)
        return
      case 'forget':
        this.heard.delete(event.member.name)
        if (!this.isReal(event.member.name)) this.failures.delete(event.member.name)
        return
      default:
        return
    }
  }

  /**
   * Whether we trust that a failed member really existed. With a gossip key, outsiders cannot forge
   * names. Without a key, we trust a name only if some member has had an answer from it.
   */
  private isReal(name: string): boolean {
    return this.options.list.keyring !== undefined || this.failures.get(name)?.seen !== undefined
  }

  private add(given: Member | MemberJson, since: number, seen: LastSeen | undefined): void {
    if (isVisitor(given.name)) return
    const isOurs = 'speaks' in given
    const member = isOurs ? memberJson(given) : given
    const keepsMap = isOurs && given.speaks?.map === true
    const mayKeepKeys = !isOurs || (keepsMap && given.speaks.isMapInMemory !== true)
    this.failures.delete(member.name)
    this.failures.set(member.name, { member, keepsMap, mayKeepKeys, since, seen })
    if (this.failures.size > maxFailures) this.forget(first(this.failures))
  }

  private forget(name: string): boolean {
    const failure = this.failures.get(name)
    if (failure === undefined) return false
    this.failures.delete(name)
    this.options.onForgotten(failureJson(failure))
    return true
  }

  private forgetReplaced(): void {
    for (const { member } of this.failures.values()) {
      if (this.isReplaced(member)) this.forget(member.name)
    }
  }

  private isReplaced(member: Member | MemberJson): boolean {
    return isReplaced(member, this.options.list.members)
  }

  private readonly probed = (message: unknown): void => {
    const { member, to } = message as { readonly member: string; readonly to: string }
    if (member !== this.options.list.local.name) return
    this.heard.set(to, Date.now())
    this.silent.clear()
  }
}

function failureJson({ member, since, seen }: Failure): MemberJson {
  const { roundTripMs: _, suspicion: __, ...others } = member
  return {
    ...others,
    state: 'failed',
    local: false,
    since: new Date(since).toISOString(),
    ...(seen && { lastSeenBy: seen.by, lastSeen: new Date(seen.at).toISOString() }),
  }
}

function first(map: ReadonlyMap<string, unknown>): string {
  const [name = ''] = map.keys()
  return name
}
