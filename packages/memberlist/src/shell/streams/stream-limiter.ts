import { limits } from '../../limits.ts'
import type { StreamConnection } from '../../transport/transport.ts'

/** A stream that needs no more than this gets it at the cost of one that has more. */
const SMALL_BYTES = 512 * 1024

/** A stream that was silent for so long may be closed to make room. */
const PATIENCE_MS = 1_000

/** Looking a host up may read the whole table, so the first few streams take a whole place each. */
const FEW_STREAMS = 4

/** An open stream, and what it uses of the shared limits. */
export interface LimitedStream {
  readonly stream: StreamConnection
  readonly host: string
  /** How much it counts against `maxStreams`. Our own streams count nothing. */
  readonly places: number
  /** It is ours, or its request was read, which takes the gossip key if there is one. */
  isTrusted: boolean
  /** We wait for nothing more from the peer, so closing it would free nothing. */
  isAnswered: boolean
  isEvicted: boolean
  bytes: number
  heardAt: number
}

/** What is used up, which host uses most of it, and how much. */
export interface Shortage {
  readonly of: 'places' | 'bytes'
  readonly host: string
  readonly amount: number
}

/**
 * Enforces the limits that all open streams share: `maxStreams` for those that peers open, and
 * `limits.streamBytes` of memory for all of them. Anybody can open a stream and say nothing, or
 * announce 20 MiB. So when something is used up, one stream is closed: of the host that uses most,
 * the one that was silent for longest. A stream that has proved itself is closed only after it was
 * silent for a second.
 *
 *   a new stream   always gets a place, and another one is closed for it
 *   a few bytes    are taken from a stream that holds many
 *   many bytes     are taken from a host that uses more, or as much and is silent; if there is none,
 *                  the stream waits
 *
 * Streams from a member's host share a place. Go opens all streams of a burst before it writes to
 * any, and never learns that one was closed.
 */
export class StreamLimiter {
  /** The one that was silent for longest comes first. Bound: the places, and our own. */
  private readonly streams = new Set<LimitedStream>()
  private readonly maxPlaces: number
  private readonly now: () => number
  private readonly evicted: (limited: LimitedStream, why: Shortage) => void
  private readonly hasPeerAt: (host: string) => boolean
  private places = 0
  private bytes = 0

  /** @param evicted must close the stream, and may tell the peer why */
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

  /** Call `remove` when the stream has ended. The new stream may itself be evicted. */
  add(stream: StreamConnection, isInbound: boolean): LimitedStream {
    const limited: LimitedStream = {
      stream,
      host: stream.remote.host,
      places: isInbound ? this.placesFor(stream.remote.host) : 0,
      isTrusted: !isInbound,
      isAnswered: false,
      isEvicted: false,
      bytes: 0,
      heardAt: this.now(),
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
   * Asks for this many bytes in total. Call it again whenever the stream has made progress: one
   * that does not counts as silent. Returns false if there is no room; try again later.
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
    limited.heardAt = this.now()
    this.streams.delete(limited)
    this.streams.add(limited)
    return true
  }

  private placesFor(host: string): number {
    return this.places >= FEW_STREAMS && this.hasPeerAt(host) ? 1 / limits.streamsPerPlace : 1
  }

  private isSilent({ heardAt }: LimitedStream): boolean {
    return this.now() - heardAt >= PATIENCE_MS
  }

  /** The stream to close for `asker`, among those that `mayClose` allows. */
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
      `${host} wants to have ${Math.ceil(amount)} or more streams open here; all peers together may have ${maxStreams}. ` +
      'Silent ones are closed to make room for new ones. Shut that address out, or raise maxStreams.'
    )
  }
  return (
    `Streams use all the memory that they may, ${megabytes(limits.streamBytes)} MiB, ` +
    `${megabytes(amount)} MiB of it for ${host}. Slow ones are closed to make room for others. ` +
    'Shut that address out, or send less at a time.'
  )
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 1024 / 1024)
}
