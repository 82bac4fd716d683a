import { Buffer } from 'node:buffer'

/** A smaller message fits into one packet, so repeating it costs little. */
const MIN_TRACKED_BYTES = 1_024

/**
 * Remembers the long messages that are still on their way. A replica repeats requests and
 * announcements until they are answered. On a slow line, those copies would queue up behind the
 * original faster than the line can carry them.
 */
export class Undelivered {
  private readonly byMember = new Map<string, Set<Uint8Array>>()

  /** Records a message. Returns false if an equal message is already on its way to the member. */
  add(member: string, message: Uint8Array): boolean {
    if (message.length < MIN_TRACKED_BYTES) return true
    const messages = this.byMember.get(member) ?? new Set()
    for (const other of messages) {
      if (other.length === message.length && Buffer.compare(other, message) === 0) return false
    }
    this.byMember.set(member, messages.add(message))
    return true
  }

  delete(member: string, message: Uint8Array): void {
    const messages = this.byMember.get(member)
    if (messages?.delete(message) === true && messages.size === 0) this.byMember.delete(member)
  }
}
