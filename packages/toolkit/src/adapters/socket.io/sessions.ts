import { type Place, Queue } from '@hearsay/memberlist/internal'
import type { Session } from 'socket.io-adapter'
import type { Share } from '../../node/load/memory.ts'

export type SocketState = Omit<Session, 'missedPackets'>

/** The session that a server sends to the other servers when a client disconnects. */
export interface SavedSession extends SocketState {
  /** The offset of the last broadcast to the client's rooms. */
  readonly lastOffset: string | undefined
  /** The server's own offset when the client disconnected. */
  readonly endOffset: string
}

interface StoredSession {
  readonly session: SavedSession
  /** Whether the client was connected to this server. */
  readonly isOwn: boolean
}

type Entry = StoredSession & { readonly endsAt: number; readonly bytes: number }

export const MAX_SESSIONS = 100_000
/** The memory of an entry, excluding its session. */
const ENTRY_BYTES = 256

/**
 * The sessions of one namespace's disconnected clients. When memory runs out, the oldest are
 * dropped first.
 */
export class Sessions {
  private readonly durationMs: number
  private readonly share: Share
  private readonly queue = new Queue<Entry>()
  private readonly byPid = new Map<string, Place<Entry>>()
  private bytes = 0

  constructor(durationMs: number, share: Share) {
    this.durationMs = durationMs
    this.share = share
  }

  get(now: number, pid: string): StoredSession | undefined {
    const entry = this.byPid.get(pid)?.item
    return entry !== undefined && entry.endsAt > now ? entry : undefined
  }

  add(now: number, { session, isOwn }: StoredSession, sessionBytes: number): void {
    const bytes = ENTRY_BYTES + sessionBytes
    this.delete(session.pid)
    const place = this.queue.push({ session, isOwn, endsAt: now + this.durationMs, bytes })
    this.byPid.set(session.pid, place)
    this.bytes += bytes
    this.share.add(bytes)
    this.trim(now)
  }

  trim(now: number): void {
    const { queue, share } = this
    for (let oldest = queue.first; oldest !== undefined; oldest = queue.first) {
      if (oldest.endsAt > now && queue.size <= MAX_SESSIONS) {
        // The sessions must leave memory for the broadcast log. So they may use at most three times
        // as much memory as is still free. The log follows the same rule.
        if (this.bytes <= 3 * share.room) return
        share.refuse()
      }
      this.delete(oldest.session.pid)
    }
  }

  private delete(pid: string): void {
    const place = this.byPid.get(pid)
    if (place === undefined) return
    this.byPid.delete(pid)
    this.queue.remove(place)
    this.bytes -= place.item.bytes
    this.share.release(place.item.bytes)
  }
}
