import type { KeyValueStore } from '@hearsay/kv'
import type { Handover } from '@hearsay/kv/internal'
import type { Member } from '@hearsay/memberlist'
import { anything } from 'hearsay/internal'
import type { Peers } from '../network/links.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'

/**
 * The request that asks a member whether it will keep running with its keys. An application's
 * processes answer it too.
 */
const STAYS = 'hearsay:map-stays'
const STAYS_TIMEOUT_MS = 300
/** The maximum number of members that are asked at once whether they will keep running. */
const MAX_MEMBERS = 16

interface Parts {
  readonly list: AgentMemberlist
  readonly store: Pick<KeyValueStore, 'stats' | 'wire'>
  readonly peers: Peers
  readonly isLeaving: () => boolean
}

/**
 * Runs when this agent leaves. If no other member with a replica of the store will keep running,
 * the keys would be lost with this agent. This class then looks for a member that can take them
 * over.
 */
export class SuccessorSearch {
  private readonly parts: Parts
  /**
   * The members that may keep running with their replica of the store. We have asked each of them,
   * and none has replied that it is leaving.
   */
  private readonly mayStay = new Set<string>()
  /** The members whose end the crash watch has seen since `run` began. */
  private readonly crashed = new Set<string>()

  constructor(parts: Parts) {
    const { isLeaving, list, peers } = parts
    this.parts = parts
    peers.answer(
      STAYS,
      anything,
      (_, from) => !isLeaving() && list.members.some(({ name }) => name === from),
    )
  }

  /**
   * Searches for a member to take over the keys, unless a known member with a replica will keep
   * running. It never rejects.
   */
  async run(): Promise<void> {
    const { list, store } = this.parts
    list.internal.crashListeners.add((name) => this.crashed.add(name))
    const { bytes, peers } = store.stats()
    // Skip the search if there are no keys, or if we have peers that use the Go example's protocol.
    // Those peers cannot be asked whether they will keep running.
    if (bytes === 0 || (store.wire === 'go-example' && peers > 0)) return
    const holders = this.holders().slice(0, MAX_MEMBERS)
    if (!(await this.staysAny(holders))) await list.internal.search(holders)
  }

  /**
   * Returns the members that keep running with an unfinished copy, unless another member that keeps
   * running can give them the rest. A member that does not reply counts as staying, unless it has
   * crashed.
   */
  async stranded({ holders, unfinished }: Handover): Promise<readonly string[]> {
    if (unfinished.length === 0 || this.parts.store.stats().bytes === 0) return []
    const [sources, stranded] = await Promise.all([holders, unfinished].map(this.staying))
    return sources.length > 0 ? [] : stranded
  }

  /**
   * Whether all other members with a replica are gone or reply that they are leaving. A member that
   * does not reply counts as staying, because it may just be busy. At most `MAX_MEMBERS` are asked,
   * and any others count as staying too.
   */
  async isLast(): Promise<boolean> {
    const { store } = this.parts
    if (store.stats().peers === 0) return true
    if (store.wire === 'go-example') return false
    // A member in `mayStay` has said that it will keep running, or has not replied. Do not ask it
    // again, because waiting for another timeout would delay the shutdown.
    if (this.holders().some(({ name }) => this.mayStay.has(name))) return false
    const asked = this.holders().slice(0, MAX_MEMBERS)
    const answers = asked.map(async ({ name }) => [name, await this.ask(name)] as const)
    const stays = new Map(await Promise.all(answers))
    return this.holders().every(({ name }) => stays.get(name) === false)
  }

  private readonly ask = (name: string): Promise<unknown> =>
    this.parts.peers.ask(name, STAYS, undefined, STAYS_TIMEOUT_MS)

  private readonly staying = async (names: readonly string[]): Promise<string[]> => {
    const answers = await Promise.all(names.slice(0, MAX_MEMBERS).map(this.ask))
    return names.filter((name, index) => (answers[index] ?? !this.crashed.has(name)) !== false)
  }

  private holders(): Member[] {
    return this.parts.list.members.filter(({ local, speaks }) => !local && speaks?.map)
  }

  private async staysAny(holders: readonly Member[]): Promise<boolean> {
    const answers = holders.map(async ({ name }) => {
      this.mayStay.add(name)
      const stays = await this.ask(name)
      if (stays === false) this.mayStay.delete(name)
      if (stays !== true) throw new Error(`${name} does not stay.`)
    })
    return await Promise.any(answers).then(
      () => true,
      () => false,
    )
  }
}
