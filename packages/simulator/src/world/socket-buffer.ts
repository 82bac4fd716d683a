import { PacketEvent } from './world-event.ts'

/**
 * What the kernel stores for a process that does not read. We ask for 2 MiB, Linux doubles that,
 * and counts some overhead for each packet. So the buffer holds about 5,000 small packets, as in
 * reality.
 */
const SOCKET_BUFFER_BYTES = 4 * 1024 * 1024
const PACKET_OVERHEAD_BYTES = 768

/** How many connections wait to be accepted. Further ones are not answered. Linux: `somaxconn`. */
const ACCEPT_QUEUE = 4_096

/** Packets and streams that wait for a process that stands still, in order of arrival. */
export class SocketBuffer {
  private readonly entries: (() => void)[] = []
  private bytes = 0
  private streams = 0

  /** False: there is no room, and the packet is lost. */
  packet({ id, from, to, bytes }: PacketEvent, host: string): boolean {
    const length = bytes.length + PACKET_OVERHEAD_BYTES
    if (this.bytes + length > SOCKET_BUFFER_BYTES) return false
    this.bytes += length
    // A copy: the bytes are cut from a chunk that would be kept as a whole.
    const copy = new PacketEvent(id, from, to, bytes.slice())
    this.entries.push(() => to.packet(copy, host))
    return true
  }

  stream(accept: () => void): void {
    if (this.streams >= ACCEPT_QUEUE) return
    this.streams++
    this.entries.push(accept)
  }

  drain(): void {
    this.bytes = 0
    this.streams = 0
    for (const run of this.entries.splice(0)) run()
  }
}
