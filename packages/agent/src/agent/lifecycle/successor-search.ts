import type { KeyValueStore } from '@hearsay/kv'
import type { Member } from '@hearsay/memberlist'
import { anything } from 'hearsay/internal'
import type { Peers } from '../network/links.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'

/** The processes of an application answer this request too. */
const STAYS = 'hearsay:map-stays'
const STAYS_TIMEOUT_MS = 300
/** How many members are asked. */
const MAX_MEMBERS = 16

interface Parts {
  readonly list: AgentMemberlist
  readonly store: Pick<KeyValueStore, 'stats' | 'wire'>
  readonly peers: Peers
  readonly isLeaving: () => boolean
}

/** Looks for a member that can take over the keys, before the last holder leaves. */
export class SuccessorSearch {
  private readonly parts: Parts

  constructor(parts: Parts) {
    const { isLeaving, list, peers } = parts
    this.parts = parts
    peers.answer(
      STAYS,
      anything,
      (_, from) => !isLeaving() && list.members.some(({ name }) => name === from),
    )
  }

  /** Resolves with whether it has joined a member that it did not know. It never rejects. */
  async run(): Promise<boolean> {
    const { list, store } = this.parts
    const { bytes, peers } = store.stats()
    // The members of the Go example cannot be asked whether they stay.
    if (bytes === 0 || (store.wire === 'go-example' && peers > 0)) return false
    const holders = list.members
      .filter(({ local, speaks }) => !local && speaks?.map)
      .slice(0, MAX_MEMBERS)
    if (await this.staysAny(holders)) return false
    await list.search(holders)
    return store.stats().peers > peers
  }

  private async staysAny(holders: readonly Member[]): Promise<boolean> {
    const answers = holders.map(async ({ name }) => {
      const stays = await this.parts.peers.ask(name, STAYS, undefined, STAYS_TIMEOUT_MS)
      if (stays !== true) throw new Error(`${name} does not stay.`)
    })
    return await Promise.any(answers).then(
      () => true,
      () => false,
    )
  }
}
