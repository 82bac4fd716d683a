import { PacketEvent } from './world-event.ts'

/**
 * The size of the kernel's receive buffer. hearsay asks for 2 MiB, and Linux doubles that and
 * counts some overhead for each packet. So the buffer holds about 5,000 small packets, as in
 * reality.
 */
const SOCKET_BUFFER_BYTES = 4 * 1024 * 1024
const PACKET_OVERHEAD_BYTES = 768

/**
 * How many connections can wait to be accepted (`somaxconn` on Linux). Further connections get no
 * answer.
 */
const ACCEPT_QUEUE = 4_096

/** The packets and streams that wait for a paused process, in order of arrival. */
export class SocketBuffer {
  private readonly entries: (() => void)[] = []
  private bytes = 0
  private streams = 0

  /** Queues a packet. Returns false if the buffer is full, in which case the packet is lost. */
  packet({ id, from, to, bytes }: PacketEvent, host: string): boolean {
    const length = bytes.length + PACKET_OVERHEAD_BYTES
    if (this.bytes + length > SOCKET_BUFFER_BYTES) return false
    this.bytes += length
    // Copy the bytes. A packet is a view of a large shared buffer, which would otherwise stay in
    // memory for the whole pause.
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
