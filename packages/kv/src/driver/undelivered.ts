import { Buffer } from 'node:buffer'

/** A smaller message fits into one packet, so repeating it costs little. */
const MIN_TRACKED_BYTES = 1_024
/** Repeating a message also costs little beside data of this many times its size. */
const DATA_FACTOR = 8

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

  /**
   * Lets pending messages be sent again after much larger data. Only an announcement that travels
   * behind the writes can get them confirmed.
   */
  sentData(member: string, data: Uint8Array): void {
    for (const message of this.byMember.get(member) ?? []) {
      if (DATA_FACTOR * message.length <= data.length) this.delete(member, message)
    }
  }

  delete(member: string, message: Uint8Array): void {
    const messages = this.byMember.get(member)
    if (messages?.delete(message) === true && messages.size === 0) this.byMember.delete(member)
  }
}
