import type { Memberlist, MemberlistEvent } from '@hearsay/memberlist'
import { format1Sender } from '../wire/format-1.ts'

const MAX_SENDERS = 4_096

/**
 * Detects members that run hearsay's first release, whose replication protocol we cannot read.
 * Their metadata does not distinguish them from Go programs. But they send a greeting in their old
 * format to every member that joins, and this class listens for such messages.
 */
export class UnreadableMembers {
  private readonly list: Memberlist
  private readonly warn: (text: string) => void
  /**
   * The senders of messages in the first release's format, at most `MAX_SENDERS`. They are looked
   * up in the member list only when needed, because a message can arrive before its sender is known
   * as a member.
   */
  private readonly senders = new Set<string>()

  constructor(list: Memberlist, warn: (text: string) => void) {
    this.list = list
    this.warn = warn
    list.on('event', this.onEvent)
  }

  get names(): string[] {
    return [...this.senders].filter((name) => this.isUnreadable(name))
  }

  close(): void {
    this.list.off('event', this.onEvent)
  }

  private isUnreadable(name: string): boolean {
    const member = this.list.member(name)
    const isPresent = member?.state === 'alive' || member?.state === 'suspect'
    return isPresent && member.speaks === undefined
  }

  private readonly onEvent = (event: MemberlistEvent): void => {
    if (event.type === 'leave' || event.type === 'forget') this.senders.delete(event.member.name)
    const sender = event.type === 'message' ? format1Sender(event.bytes) : undefined
    if (sender === undefined) return
    if (this.senders.size < MAX_SENDERS) this.senders.add(sender)
    if (!this.isUnreadable(sender)) return
    this.warn(
      `${JSON.stringify(sender)} runs the first release of hearsay, whose map this member cannot read. ` +
        'Before you stop it, copy its keys with `hearsay kv export` and `hearsay kv import`.',
    )
  }
}
