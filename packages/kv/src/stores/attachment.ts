import { Buffer } from 'node:buffer'
import {
  type Member,
  MemberLinks,
  type Memberlist,
  type MemberlistEvent,
} from '@hearsay/memberlist'
import { MAP_HANDLER, type ReplicaDriver } from '../driver/replica-driver.ts'
import type { ForgetResult, StoreLinks } from '../store.ts'
import type { Listeners } from '../watching/listeners.ts'
import { MemberFollower } from './follow-members.ts'
import { answerOperators, forgetEverywhere } from './operators.ts'

/** The `form` that marks a request or response as bytes rather than JSON. */
const BYTES = 1
const EMPTY_REPLY = { form: BYTES, data: new Uint8Array() }

/** An agent answers the operators' requests itself, and counts for `acks` even without a disk. */
export interface AgentLinks extends StoreLinks {
  readonly isAgent: true
  /** Like `ask`, but the member sends no response. */
  readonly send?: (member: string, name: string, data: Uint8Array) => void
}

export interface Attachment {
  forget(name: string): Promise<ForgetResult>
  detach(): Promise<void>
}

/**
 * Makes this the member's store. A second store is not refused, because a hot reload may have
 * abandoned the first. The first is closed, since it would otherwise serve stale keys for ever.
 */
export async function replaceStore(
  list: Memberlist,
  store: AsyncDisposable,
  listeners: Pick<Listeners, 'warn'>,
): Promise<void> {
  if (list.local.speaks?.map) {
    listeners.warn(
      'replaced',
      'This member already had a store, which is now closed. Close a store before you attach the next, or give each store its own member.',
    )
  }
  const former = list.internal.store
  list.internal.store = store
  await former?.[Symbol.asyncDispose]()
}

/**
 * Connects a replica to a memberlist. The replica's messages travel as requests over `MemberLinks`.
 * The peer confirms each request with an empty reply, so that we never send faster than it can
 * read. An agent sends most short messages without that reply.
 * @param given the links to use. If undefined, this function shares the member's links
 * @throws MemberlistError with the same codes as `MemberLinks.open`
 */
export async function attach(
  driver: ReplicaDriver,
  list: Memberlist,
  given: StoreLinks | undefined,
  listeners: Pick<Listeners, 'warn'>,
): Promise<Attachment> {
  const links: StoreLinks & Partial<AgentLinks & AsyncDisposable> =
    given ?? (await MemberLinks.open(list))
  const closeOwn = async (): Promise<void> => {
    if (given === undefined) await links[Symbol.asyncDispose]?.()
  }
  const isProgram = !('isAgent' in links)
  try {
    const isMapInMemory = isProgram && !driver.saver.hasDisk
    list.announce({ map: true, isMapInMemory, isMapEmpty: false, answersConditions: true })
  } catch (error) {
    await closeOwn()
    throw error
  }
  driver.onEmpty = (isMapEmpty) => {
    if (!list.internal.hasStopped) list.announce({ isMapEmpty })
  }
  if (isProgram) answerOperators(driver, list, links)
  links.answer(MAP_HANDLER, ({ data }, from) => {
    driver.heard(from, data)
    return EMPTY_REPLY
  })
  const { send } = links
  if (!isProgram && send) driver.sendOneWay = (member, data) => send(member, MAP_HANDLER, data)
  const label = Buffer.from(list.linkSecurity.label).toString()
  const follower = new MemberFollower(list, driver.touch, label)
  driver.start(
    list.local.name,
    (member, data) => links.ask(member, MAP_HANDLER, { form: BYTES, data }).then(Boolean),
    (member) => list.internal.messages.stalledMs(member),
  )
  // Only members that announce a key/value store (`map`) become peers. Go programs, Serf and some
  // agents have no store.
  const updatePeer = ({ name, speaks, local }: Member): void => {
    if (local) return
    if (speaks?.map && speaks.links !== undefined) driver.present(name, speaks)
    else driver.absent(name)
  }
  const onEvent = (event: MemberlistEvent): void => {
    follower.onEvent(event)
    if (event.type === 'join' || event.type === 'update') updatePeer(event.member)
    if (event.type === 'fail' || event.type === 'leave' || event.type === 'forget') {
      driver.absent(event.member.name)
    }
    if (event.type === 'warning' && event.code === 'links-blocked') {
      const member = list.members.find(
        ({ host, speaks }) =>
          speaks?.map && host === event.host && speaks.links?.port === event.port,
      )
      if (member)
        listeners.warn(
          'links-blocked',
          `Keys are not replicated with ${member.name}. ${event.text}`,
        )
    }
  }
  for (const member of list.members) updatePeer(member)
  list.on('event', onEvent)
  return {
    forget: (name) => forgetEverywhere(driver, list, links, name),
    async detach() {
      list.off('event', onEvent)
      follower[Symbol.dispose]()
      // Otherwise the other members would wait for this member's keys.
      if (!list.internal.hasStopped) list.announce({ map: false })
      await closeOwn()
    },
  }
}
