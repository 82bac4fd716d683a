import {
  type Member,
  MemberLinks,
  type Memberlist,
  MemberlistError,
  type MemberlistEvent,
} from '@hearsay/memberlist'
import { MAP_HANDLER, type ReplicaDriver } from '../driver/replica-driver.ts'
import type { StoreLinks } from '../store.ts'
import type { Listeners } from '../watching/listeners.ts'

/** The `form` that marks a request or response as bytes rather than JSON. */
const BYTES = 1
const EMPTY_REPLY = { form: BYTES, data: new Uint8Array() }

/**
 * Connects a replica to a memberlist. The replica's messages travel as requests over `MemberLinks`.
 * The peer confirms each request with an empty reply, so that we never send faster than it can
 * read.
 * @param given the links to use. If undefined, this function shares the member's links
 * @returns a function that disconnects the replica
 * @throws MemberlistError with the same codes as `MemberLinks.open`
 */
export async function attach(
  driver: ReplicaDriver,
  list: Memberlist,
  given: StoreLinks | undefined,
  listeners: Pick<Listeners, 'warn'>,
): Promise<() => Promise<void>> {
  const links: StoreLinks & Partial<AsyncDisposable> = given ?? (await MemberLinks.open(list))
  const closeOwn = async (): Promise<void> => {
    if (given === undefined) await links[Symbol.asyncDispose]?.()
  }
  // A second store is not refused, because a hot reload may have abandoned the first.
  if (list.local.speaks?.map) {
    listeners.warn(
      'replaced',
      'This member already has a store, which now stops replicating. Close a store before you attach the next, or give each store its own member.',
    )
  }
  try {
    list.announce({ map: true })
  } catch (error) {
    await closeOwn()
    throw error
  }
  links.answer(MAP_HANDLER, ({ data }, from) => {
    driver.heard(from, data)
    return EMPTY_REPLY
  })
  driver.start(
    list.local.name,
    (member, data) => links.ask(member, MAP_HANDLER, { form: BYTES, data }).then(Boolean),
    (member) => list.internal.messages.stalledMs(member),
  )
  // Only members that announce a key/value store (`map`) become peers. Go programs, Serf and some
  // agents have no store.
  const updatePeer = ({ name, speaks, local }: Member): void => {
    if (local) return
    if (speaks?.map && speaks.links !== undefined) driver.present(name)
    else driver.absent(name)
  }
  const onEvent = (event: MemberlistEvent): void => {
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
  return async () => {
    list.off('event', onEvent)
    withdraw(list)
    await closeOwn()
  }
}

/**
 * Announces that this member no longer has a key/value store, so that no other member waits for its
 * keys.
 */
function withdraw(list: Memberlist): void {
  try {
    list.announce({ map: false })
  } catch (error) {
    if (!(error instanceof MemberlistError && error.code === 'ERR_CLOSED')) throw error
  }
}
