import { endpointText } from '@hearsay/memberlist/internal'
import { share } from '../../codec/values.ts'
import { HearsayError } from '../../common/errors.ts'
import { anything, fields, list, number, optional, text } from '../../common/shapes.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Memory } from '../load/memory.ts'
import type { PubSub } from '../messages/pubsub.ts'
import type { Requests } from '../requests/requests.ts'
import { type Change, type Listing, MemberState } from './member-state.ts'
import type { Membership } from './membership.ts'

/**
 * The name of the topic on which state changes are published, and of the handler that returns a
 * page of the state.
 */
const NAME = 'hearsay:directory'

/** The empty state that we assume for a member that has links, but does not use this package. */
const NO_STATE: Listing = { life: '', version: 0, entries: [] }

interface Parts {
  readonly clock: Clock
  readonly instanceId: string
  readonly membership: Membership
  readonly memory: Memory
  readonly pubsub: PubSub
  readonly requests: Requests
  failed(what: string, error: unknown): void
  countMalformed(): void
}

/** Creates the member state of a node, and connects it to the other processes. */
export function connectMemberState(node: Parts, synced: (member: string) => void): MemberState {
  const { clock, instanceId, membership, pubsub, requests } = node
  const checked = (value: unknown): Listing | undefined => {
    if (isChange(value)) return value
    node.countMalformed()
    return undefined
  }
  const state = new MemberState({
    clock,
    share: node.memory.shares.members,
    instanceId,
    synced,
    countMalformed: () => node.countMalformed(),
    publish: (change) => void pubsub.publish(NAME, change, false),
    fetch: (member, after) =>
      requests.transfer(member, NAME, after).then(checked, (error: unknown) => {
        const isForeign = error instanceof HearsayError && error.code === 'ERR_NO_HANDLER'
        return isForeign ? NO_STATE : undefined
      }),
    restarted: (member) => membership.restarted(member),
    addressOf: (name) => {
      const member = membership.get(name)
      return member && endpointText(member.host, member.port)
    },
    failed: (error) => node.failed('Reading the state of a member', error),
  })
  pubsub.subscribe(NAME, {
    deliver: (value, from) => {
      const change = checked(share(value))
      if (change !== undefined) state.receive(from, change)
    },
    gap: (from) => state.missed(from),
  })
  requests.handle(NAME, optional(text), (after) => state.listing(after))
  return state
}

export const isChange = fields<Change>({
  life: text,
  version: number,
  entries: list(fields({ id: text, value: anything })),
})
