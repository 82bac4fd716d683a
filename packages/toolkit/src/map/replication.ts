import { type EmbeddedStore, MAP_HANDLER } from '@hearsay/kv/internal'
import type { Content } from '@hearsay/memberlist/links'
import { BYTES } from '../codec/values.ts'
import type { ClusterNode } from '../node/node.ts'
import type { PlainMember } from '../runtime/member/messages.ts'

const RECEIVED = { outcome: 'value', form: BYTES, data: new Uint8Array() } as const
const bytesOf = ({ form, data }: Content): Uint8Array | undefined =>
  form === BYTES ? data : undefined

/**
 * Connects the map store to the other processes. Replication messages are sent as requests, so that
 * the responses provide flow control.
 */
export function replicate(node: ClusterNode, store: EmbeddedStore): void {
  const { requests, pubsub, membership, self } = node
  const { provisional } = node.view
  const send = (member: string, data: Uint8Array): Promise<unknown> => {
    const returning = provisional.whileAbsent(member)
    if (returning !== undefined) return returning.then(() => send(member, data))
    return requests.transferBytes(member, MAP_HANDLER, data, 5_000)
  }
  const replica = store.connect(
    self.name,
    send,
    (member, data) => requests.send(member, MAP_HANDLER, data),
    (member) => requests.stalledMs(member),
  )
  replica.onEmpty = (isEmpty) => membership.announceEmptyMap(isEmpty)
  // Flush map writes before other messages, so that a write arrives before any message that refers
  // to it.
  pubsub.beforeSend = () => store.flush()
  requests.beforeSend = (member, handler) => {
    if (handler !== MAP_HANDLER) store.flush(member)
  }
  // The replica decodes the messages itself, and counts the invalid ones.
  requests.respond(MAP_HANDLER, bytesOf, (data, { from }) => {
    replica.heard(from, data)
    return RECEIVED
  })
  const present = ({ name, linkPort, keepsMaps }: PlainMember): void => {
    if (keepsMaps && linkPort > 0) replica.present(name)
  }
  for (const member of membership.peers) present(member)
  membership.present.add(present)
  // Keep replicating to a member until it has left or its failure is confirmed. An early failure
  // report may be wrong, and a member that is still alive must not miss any write. That matters
  // most for writes made under a lease, which the next holder has to see.
  provisional.confirmed.add((name) => {
    replica.absent(name)
    for (const successor of membership.peers) if (successor.name === name) present(successor)
  })
}
