import type { NetworkWorld } from './host.ts'
import type { Line } from './line.ts'

export interface FlowPath {
  /** The connection's bottleneck at the moment, if it has one. */
  line(): Line | undefined
  /** Whether TCP has stopped sending, because of a loss or a full window. See `Flow.resume`. */
  isBlocked(): boolean
  /** Receives the next piece of a write that has crossed the line. A piece never spans writes. */
  crossed(piece: Uint8Array, isLast: boolean): void
}

type Time = Pick<NetworkWorld, 'now' | 'after'>

/** Paces one direction of a connection over its line. Without a line, writes cross at once. */
export class Flow {
  /** The written bytes that have not been passed to `crossed` yet. */
  bytes = 0
  private readonly writes: Uint8Array[] = []
  private readonly time: Time
  private readonly path: FlowPath
  private queuedBytes = 0
  /** The bytes that have crossed, but do not fill a record yet. */
  private heldBytes = 0
  private line: Line | undefined

  constructor(time: Time, path: FlowPath) {
    this.time = time
    this.path = path
  }

  write(bytes: Uint8Array): void {
    this.writes.push(bytes)
    this.bytes += bytes.length
    this.resume()
  }

  /** Discards the latest writes until at most this many bytes are left. */
  truncate(maxBytes: number): void {
    while (this.bytes > Math.max(0, maxBytes)) this.bytes -= this.writes.pop()?.length ?? 0
  }

  /** Sends what the line has room for. Call it when the path is no longer blocked. */
  resume(): void {
    const wanted = this.path.line()
    // Bytes on another line must not overtake those that are still queued on this one.
    if (this.queuedBytes === 0) this.line = wanted
    const { line } = this
    if (line === undefined) this.heldBytes = this.bytes
    else if (line === wanted && !this.path.isBlocked()) this.fill(line)
    this.release(line?.recordBytes ?? Number.POSITIVE_INFINITY)
  }

  private fill(line: Line): void {
    while (this.queuedBytes <= line.shareBytes) {
      const bytes = Math.min(line.burstBytes, this.bytes - this.heldBytes - this.queuedBytes)
      if (bytes <= 0) return
      line.flows.add(this)
      this.queuedBytes += bytes
      this.time.after(line.carry(this.time.now, bytes), () => {
        this.queuedBytes -= bytes
        this.heldBytes += bytes
        if (this.queuedBytes === 0) line.flows.delete(this)
        this.resume()
      })
    }
  }

  private release(recordBytes: number): void {
    const { writes } = this
    while (writes.length > 0) {
      const [write] = writes
      const isLast = write.length <= this.heldBytes
      const length = isLast ? write.length : this.heldBytes - (this.heldBytes % recordBytes)
      if (isLast) writes.shift()
      else if (length === 0) return
      else writes[0] = write.subarray(length)
      this.heldBytes -= length
      this.bytes -= length
      this.path.crossed(isLast ? write : write.subarray(0, length), isLast)
    }
  }
}
