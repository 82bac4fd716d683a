import type { Member, Memberlist, MemberlistEvent } from '@hearsay/memberlist'
import { endpointText } from '@hearsay/memberlist/internal'
import type { StoreIdentity, Touch } from '../replica/touch.ts'

interface FollowedList extends Pick<Memberlist, 'local' | 'members'> {
  readonly internal: Pick<Memberlist['internal'], 'crashListeners' | 'hasStopped'>
}

/** Tells a `Touch` which members come and go, and what shows the end of each. */
export class MemberFollower implements Disposable {
  private readonly list: FollowedList
  private readonly touch: Touch

  constructor(list: FollowedList, touch: Touch, label: string) {
    this.list = list
    this.touch = touch
    touch.start(identityOf(list.local), label)
    for (const member of list.members) this.onEvent({ type: 'join', member })
    list.internal.crashListeners.add(this.ended)
  }

  [Symbol.dispose](): void {
    this.list.internal.crashListeners.delete(this.ended)
  }

  /** Call this for each event of the list. */
  onEvent(event: MemberlistEvent): void {
    if (!('member' in event) || event.member.local) return
    const { type, member } = event
    const { list, touch } = this
    if (type === 'join' || type === 'update') touch.present(identityOf(member))
    else if (type === 'forget') touch.gossipForgot(member.name)
    else if (type === 'fail' && !isReplaced(member, list.members)) touch.failed(member.name)
    // Of two stores that stop together, at least one must remember the other. Each could otherwise
    // restart alone, and take itself for the last.
    else if (type === 'fail' || (type === 'leave' && !list.internal.hasStopped)) {
      this.ended(member.name)
    }
  }

  private readonly ended = (name: string): void => this.touch.ended(name)
}

/**
 * Whether another live member has this member's address, which usually means a restart under a new
 * name. The new process can join before the old name is declared failed.
 */
export function isReplaced(
  { name, host, port }: Pick<Member, 'name' | 'host' | 'port'>,
  members: readonly Member[],
): boolean {
  return members.some((other) => other.name !== name && other.host === host && other.port === port)
}

function identityOf({ name, host, port, speaks }: Member): StoreIdentity {
  const claims = speaks?.links === undefined ? {} : speaks
  return { name, address: endpointText(host, port), claims }
}
