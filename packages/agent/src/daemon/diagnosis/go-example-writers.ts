import { isGoExampleMessage } from '@hearsay/kv'
import type { MemberlistEvent } from '@hearsay/memberlist'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { maxGoExampleWriters } from './report.ts'

type List = Pick<AgentMemberlist, 'local' | 'members' | 'on'>

/**
 * Tracks the members that write keys with the Go example's protocol. This agent's native store
 * ignores those writes.
 */
export class GoExampleWriters {
  private readonly list: List
  private readonly onFound: (name: string) => void
  private readonly known = new Set<string>()

  constructor(list: List, onFound: (name: string) => void) {
    this.list = list
    this.onFound = onFound
    list.on('event', (event) => this.onEvent(event))
  }

  get names(): string[] {
    return [...this.known]
  }

  private onEvent(event: MemberlistEvent): void {
    if (event.type === 'leave' || event.type === 'fail') this.known.delete(event.member.name)
    if (event.type !== 'message' || !isGoExampleMessage(event.bytes)) return
    const hasNativeStore = this.list.local.speaks?.map === true
    if (!hasNativeStore || this.known.size >= maxGoExampleWriters) return
    // The Go program advertises its machine's address, but its packets to a local agent come from
    // loopback. If the sender's address matches no member, identify the sender by its port alone.
    const writer = event.from ?? this.list.members.find(({ port }) => port === event.port)
    if (writer === undefined || writer.speaks?.map === true || this.known.has(writer.name)) return
    this.known.add(writer.name)
    this.onFound(writer.name)
  }
}
