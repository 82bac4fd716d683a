// What must hold for conditional writes. The checker knows the calls and their results, whom each
// member lists, and who has lost its data. It reads nothing of the protocol's state.
//
//   stale      A write succeeds only if no store that its member lists had acknowledged a newer
//              version when the call began.
//   twice      Of several writes on one version, at most one succeeds while their members list each
//              other.
//   written    Nobody ever reads the value of a write that was refused or timed out.
//   refused    After a failed condition, the next read has another version.
//   starved    Without faults, each client gets its turn, and no update is lost. See contention.ts.
//
// A store counts as listed if it announces that it answers, and a message from it has arrived.
import type { KvError, KvStore } from '../../../../packages/kv/src/index.ts'
import type { Violation } from '../checker.ts'
import { type Member, type MemberProcess, named } from '../member.ts'
import type { ClientAttempt } from '../plan.ts'

interface Call {
  readonly name: string
  readonly key: string
  readonly process: MemberProcess
  /** The version that the call expects, or the empty text if it expects no key. */
  readonly expected: string
  /** The stores that its member has listed ever since the call began. */
  readonly listed: Set<Member>
  readonly copy: Copy
}

/** A member's data, until the member loses it. */
interface Copy {
  readonly member: Member
  readonly dataLosses: number
}

interface Acknowledged {
  readonly name: string
  readonly key: string
  readonly version: string
  readonly copies: readonly Copy[]
}

const copyAt = (member: Member): Copy => ({ member, dataLosses: member.dataLosses })
const isKept = ({ member, dataLosses }: Copy): boolean => member.dataLosses === dataLosses

export class ConditionChecker {
  private readonly members: readonly Member[]
  private readonly report: (kind: Violation['kind'], text: string) => void
  private readonly open = new Set<Call>()
  private readonly winners: Call[] = []
  private readonly acknowledged: Acknowledged[] = []
  private readonly seen = new Set<string>()
  private readonly refused = new Set<string>()
  /** The checksum of each replica's entries when we last read its values. */
  private readonly sums = new WeakMap<object, number>()
  private count = 0

  constructor(members: readonly Member[], report: ConditionChecker['report']) {
    this.members = members
    this.report = report
  }

  /** The client reads the key now. Its write begins as soon as the member runs. */
  attempt(member: Member, attempt: ClientAttempt): void {
    const source = this.members[attempt.readAt].process?.store?.native
    const version = attempt.key.startsWith('once') ? undefined : source?.get(attempt.key)?.version
    const { process } = member
    process?.after(0, () => {
      const store = process.store?.native
      if (store === undefined || process.driver?.isClosed === true) return
      void this.write(process, store, attempt, version)
    })
  }

  afterStep(): void {
    for (const call of this.open) {
      if (!call.process.isAlive) this.open.delete(call)
      for (const member of call.listed) if (!lists(call.process, member)) call.listed.delete(member)
    }
    for (const { process } of this.members) {
      const entries = process?.driver?.replica.state.entries
      if (entries === undefined || entries.total === this.sums.get(entries)) continue
      this.sums.set(entries, entries.total)
      for (const { value } of entries.values()) {
        if (value !== undefined) this.note(this.seen, Buffer.from(value).toString().trim())
      }
    }
  }

  private async write(
    process: MemberProcess,
    store: KvStore,
    { key, how, acks }: ClientAttempt,
    ifVersion: string | undefined,
  ): Promise<void> {
    const { member } = process
    const name = `${key}#${++this.count}`
    const listed = new Set(this.members.filter((other) => lists(process, other)))
    const call = { name, key, process, expected: ifVersion ?? '', listed, copy: copyAt(member) }
    const before = this.acknowledged.filter((each) => each.key === key)
    const copies = this.members.map(copyAt)
    const condition = ifVersion === undefined ? { ifAbsent: true } : { ifVersion }
    const options = { acks, ...(how !== 'plain put' && condition) }
    member.log(`begins ${name}: ${how} ${JSON.stringify(options)}`)
    this.open.add(call)
    // An error with this code says that the key is written, and who has it.
    const written = (error: KvError) => {
      if (error.code !== 'ERR_KV_ACKS') throw error
      return error.data as { version: string; holders: string[] }
    }
    try {
      const { version, holders } = await (how === 'delete'
        ? store.delete(key, options)
        : store.put(key, name.padEnd(100), options)
      ).catch(written)
      member.log(`acknowledges ${name} as ${version}`)
      const others = holders.map((holder) => named(this.members, holder))
      const held = copies.filter((copy) => copy.member === member || others.includes(copy.member))
      this.acknowledged.push({ name, key, version, copies: held })
      if (how !== 'plain put' && process.answersConditions) this.checkWinner(call, before)
    } catch (error) {
      this.checkRefusal(call, store, error as KvError)
    }
    this.open.delete(call)
  }

  private checkWinner(call: Call, before: readonly Acknowledged[]): void {
    const { expected, key, listed, name } = call
    // Only the keys `once…` are never deleted, so only they are absent at most once.
    if (expected === '' && !key.startsWith('once')) return
    for (const { name: newer, version, copies } of before) {
      const holder = copies.find((copy) => isKept(copy) && listed.has(copy.member))
      if (version > expected && holder !== undefined)
        this.report('stale', `${name} succeeded after ${holder.member.name} acknowledged ${newer}`)
    }
    for (const other of this.winners) {
      if (other.key !== key || other.expected !== expected || !isKept(other.copy)) continue
      if (listed.has(other.copy.member) && other.listed.has(call.copy.member))
        this.report('twice', `${other.name} and ${name} both succeeded on one version`)
    }
    this.winners.push(call)
  }

  private checkRefusal({ name, key, expected, process }: Call, store: KvStore, error: KvError) {
    const { code, message } = error
    process.member.log(`refuses ${name}: ${message}`)
    if (code === 'ERR_KV_CLOSED') return
    this.note(this.refused, name)
    // Another call of the same step may have deleted the key again, but no version ever returns.
    if (code === 'ERR_KV_CONDITION' && store.get(key)?.version === expected)
      this.report('refused', `${name} was refused, although its condition holds`)
    else if (!['ERR_KV_CONDITION', 'ERR_KV_INCOMPLETE', 'ERR_KV_TIMEOUT'].includes(code))
      this.report('refused', `${name} failed: ${message}`)
  }

  private note(names: Set<string>, name: string): void {
    names.add(name)
    if (this.seen.has(name) && this.refused.has(name))
      this.report('written', `${name} was refused, but a member has it`)
  }
}

function lists(process: MemberProcess, member: Member): boolean {
  if (member === process.member) return true
  const claims = process.driver?.replica.peers.get(member.name)?.claims
  return claims?.answersConditions === true && process.heardFrom.has(member)
}
