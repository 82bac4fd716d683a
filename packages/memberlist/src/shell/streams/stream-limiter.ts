import { limits } from '../../limits.ts'
import type { StreamConnection } from '../../transport/transport.ts'

/** A stream that needs at most this much memory may evict a stream that holds more than this. */
const SMALL_BYTES = 512 * 1024

/** A stream that has been idle for this long may be closed to make room. */
const IDLE_MS = 1_000

/**
 * Until this many slots of `maxStreams` are in use, each incoming stream takes a whole slot. After
 * that, streams from a known member's host share slots. While few streams are open, this avoids the
 * host lookup, which may scan the whole member list.
 */
const FEW_STREAMS = 4

/** An open stream, and its share of the limits on streams and memory. */
export interface LimitedStream {
  readonly stream: StreamConnection
  readonly host: string
  /** How much the stream counts towards `maxStreams`. Outgoing streams count as 0. */
  readonly places: number
  /**
   * True if we opened the stream, or have read a valid request from it. If this member requires
   * encryption, such a request proves that the peer has the gossip key.
   */
  isTrusted: boolean
  /**
   * True once we have replied to a push/pull, and only have to merge the peer's state. Such a
   * stream is never evicted, because closing it would not free that state's memory.
   */
  isAnswered: boolean
  isEvicted: boolean
  bytes: number
  activeAt: number
}

/**
 * Describes an eviction: the exhausted resource, the evicted stream's host, and that host's usage.
 * If a new stream is itself evicted for lack of slots, `amount` is 1.
 */
export interface Shortage {
  readonly of: 'places' | 'bytes'
  readonly host: string
  readonly amount: number
}

/**
 * Enforces the two limits that streams share. Incoming streams share `maxStreams` slots (`places`),
 * and all streams share `limits.streamBytes` of memory.
 *
 * Any client can open a stream and send nothing, or announce a message of 20 MiB. It must not lock
 * others out, so at a limit we evict a stream. We pick the host that uses the most, and then its
 * longest idle stream. Trusted streams (see `isTrusted`) are spared until they have been idle for a
 * second.
 *
 *   a new stream                 evicts another stream, or is evicted itself if none qualifies
 *   a small memory reservation   evicts a stream that holds much memory
 *   a large memory reservation   evicts a stream of a host that uses more memory, or an idle stream
 *                                of a host that uses as much. If there is no such stream, it waits
 *
 * An incoming stream normally occupies one slot, but streams from a known member's host may share a
 * slot. This protects bursts from Go's memberlist, which opens all streams before it writes to any.
 * If we evicted one of those streams, the Go sender would not notice that its message was lost.
 */
export class StreamLimiter {
  /** The open streams, longest idle first. `maxStreams` limits the incoming streams among them. */
  private readonly streams = new Set<LimitedStream>()
  private readonly maxPlaces: number
  private readonly now: () => number
  private readonly evicted: (limited: LimitedStream, why: Shortage) => void
  private readonly hasPeerAt: (host: string) => boolean
  private places = 0
  private bytes = 0

  /**
   * @param evicted called with an evicted stream. It must close the stream, and may send the reason
   */
  constructor(
    maxPlaces: number,
    now: () => number,
    evicted: (limited: LimitedStream, why: Shortage) => void,
    hasPeerAt: (host: string) => boolean,
  ) {
    this.hasPeerAt = hasPeerAt
    this.maxPlaces = maxPlaces
    this.now = now
    this.evicted = evicted
  }

  get size(): number {
    return this.streams.size
  }

  /**
   * Registers a stream, and evicts streams if `maxStreams` is exceeded. The new stream may itself
   * be evicted. Call `remove` when the stream has ended.
   */
  add(stream: StreamConnection, isInbound: boolean): LimitedStream {
    const limited: LimitedStream = {
      stream,
      host: stream.remote.host,
      places: isInbound ? this.placesFor(stream.remote.host) : 0,
      isTrusted: !isInbound,
      isAnswered: false,
      isEvicted: false,
      bytes: 0,
      activeAt: this.now(),
    }
    this.streams.add(limited)
    this.places += limited.places
    while (this.places > this.maxPlaces) {
      const other = this.choose('places', limited, (hostHas, ownHostHas) => hostHas >= ownHostHas)
      this.evict(other ?? { limited, amount: 1 }, 'places')
    }
    return limited
  }

  remove(limited: LimitedStream): void {
    if (!this.streams.delete(limited)) return
    this.places -= limited.places
    this.bytes -= limited.bytes
  }

  /**
   * Sets the stream's memory reservation to `bytes`. Returns false if there is no room yet. Call it
   * again whenever the stream makes progress, or the stream will count as idle.
   */
  reserve(limited: LimitedStream, bytes: number): boolean {
    if (limited.isEvicted) return false
    while (this.bytes - limited.bytes + bytes > limits.streamBytes) {
      const other = this.choose('bytes', limited, (hostHas, ownHostHas, each) => {
        const isGreedier = hostHas > ownHostHas - limited.bytes + bytes
        if (each.bytes <= SMALL_BYTES) return isGreedier && this.isSilent(each)
        const isStuck = hostHas >= ownHostHas && this.isSilent(each)
        return bytes <= SMALL_BYTES || isGreedier || isStuck
      })
      if (other === undefined) return false
      this.evict(other, 'bytes')
    }
    this.bytes += bytes - limited.bytes
    limited.bytes = bytes
    limited.activeAt = this.now()
    this.streams.delete(limited)
    this.streams.add(limited)
    return true
  }

  private placesFor(host: string): number {
    return this.places >= FEW_STREAMS && this.hasPeerAt(host) ? 1 / limits.streamsPerPlace : 1
  }

  private isSilent({ activeAt }: LimitedStream): boolean {
    return this.now() - activeAt >= IDLE_MS
  }

  /** Chooses the stream to evict in favour of `asker`, among the streams that `mayClose` allows. */
  private choose(
    what: Shortage['of'],
    asker: LimitedStream,
    mayClose: (hostHas: number, ownHostHas: number, limited: LimitedStream) => boolean,
  ): { readonly limited: LimitedStream; readonly amount: number } | undefined {
    const byHost = new Map<string, number>()
    for (const limited of this.streams) {
      byHost.set(limited.host, (byHost.get(limited.host) ?? 0) + limited[what])
    }
    const ownHostHas = byHost.get(asker.host) ?? 0
    let chosen: { limited: LimitedStream; amount: number } | undefined
    for (const limited of this.streams) {
      if (limited === asker || limited.isAnswered || limited[what] === 0) continue
      if (limited.isTrusted && !this.isSilent(limited)) continue
      const amount = byHost.get(limited.host) ?? 0
      if (amount <= (chosen?.amount ?? 0)) continue
      if (mayClose(amount, ownHostHas, limited)) chosen = { limited, amount }
    }
    return chosen
  }

  private evict(
    { limited, amount }: { limited: LimitedStream; amount: number },
    of: Shortage['of'],
  ): void {
    this.remove(limited)
    limited.isEvicted = true
    this.evicted(limited, { of, host: limited.host, amount })
  }
}

export function shortageText({ of, host, amount }: Shortage, maxStreams: number): string {
  if (of === 'places') {
    return (
      `${host} has opened ${Math.ceil(amount)} or more streams; the limit for all peers together is ${maxStreams}. ` +
      'Idle streams are closed to make room for new ones. Block that address, or raise maxStreams.'
    )
  }
  return (
    `Streams have reached their memory limit of ${megabytes(limits.streamBytes)} MiB, with ` +
    `${megabytes(amount)} MiB of it for ${host}. Slow streams are closed to make room for others. ` +
    'Block that address, or send less at a time.'
  )
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 1024 / 1024)
}
