import type { BroadcastOptions, Room, Session, SocketId } from 'socket.io-adapter'
import { Expiring } from '../../common/expiring.ts'
import { sizeOf } from '../../common/size.ts'
import type { Share } from '../../node/load/memory.ts'
import { snapshot } from '../channel/snapshot.ts'
import { BroadcastLog, MAX_DELAY_MS, reaches } from './broadcast-log.ts'
import { formatOffset, type Position, parseOffset } from './offset.ts'
import { MAX_SESSIONS, type SavedSession, Sessions, type SocketState } from './sessions.ts'

/**
 * The recovered clients that are ahead of this server in one sender's broadcasts. A client can get
 * a broadcast from its old server before that broadcast arrives here, and must not get it twice.
 * `sequences` holds the last sequence number that each client has received.
 */
interface Ahead {
  readonly sequences: Map<SocketId, number>
  readonly endsAt: number
}

const MAX_SENDERS = 1_024
/**
 * Broadcasts are kept this much longer than sessions. A session starts only when the server notices
 * that its client is gone, which takes up to 45 s with Socket.IO's defaults.
 */
const NOTICE_MS = 60_000

/**
 * Connection state recovery for one namespace. Every server keeps the recent broadcasts and the
 * sessions of all servers, so a client can recover after its own server has shut down. It gets each
 * missed broadcast once, in the order of its sender. If this server cannot tell what the client
 * missed, the client does not recover.
 */
export class Recovery {
  readonly log: BroadcastLog
  private readonly now: () => number
  private readonly sessions: Sessions
  private readonly ahead = new Expiring<Ahead>(MAX_SENDERS)
  private readonly uid: string
  private readonly localSender: string
  private localSequence = 0

  /** @param now returns the wall-clock time in whole milliseconds. Servers compare these times. */
  constructor(uid: string, durationMs: number, now: () => number, share: Share) {
    this.uid = uid
    this.localSender = shortened(`_${uid}`)
    this.now = now
    this.log = new BroadcastLog(durationMs + NOTICE_MS, now, share)
    this.sessions = new Sessions(durationMs, share)
  }

  /**
   * Drops expired entries. It runs periodically, because a namespace without traffic would
   * otherwise keep them.
   */
  sweep(): void {
    this.log.trim(this.now())
    this.sessions.trim(this.now())
    this.ahead.sweep(this.now(), MAX_SENDERS)
  }

  close(): void {
    this.log.clear()
    this.sessions.trim(Number.POSITIVE_INFINITY)
  }

  /**
   * Logs a broadcast that is about to be delivered. Returns its offset, and the rooms to exclude.
   * @param sequence undefined for a local broadcast, which no other server delivers
   */
  record(
    given: readonly unknown[],
    options: BroadcastOptions,
    uid: string,
    sequence: number | undefined,
  ): { readonly offset: string; readonly except: Set<Room> } {
    // Copy the data, because the application may change its objects before they are replayed.
    const data = uid === this.uid ? (snapshot(given) ?? []) : given
    const except = new Set(options.except)
    if (sequence === undefined) {
      const origin = { sender: this.localSender, sequence: ++this.localSequence }
      return { offset: this.log.append({ ...origin, data, options }), except }
    }
    const sender = shortened(uid)
    const ahead = this.ahead.get(this.now(), sender)?.sequences
    for (const [sid, seen] of ahead ?? []) {
      if (sequence <= seen) except.add(sid)
      else ahead?.delete(sid)
    }
    return { offset: this.log.append({ sender, sequence, data, options }), except }
  }

  /**
   * Saves the session of a client of this server, and returns the version to send to the other
   * servers.
   * @param copy the part of the session's data that can be sent
   */
  persist(state: SocketState, copy: unknown = state.data): SavedSession {
    const lastOffset = this.log.lastOffset(state.rooms)
    const session = { ...state, lastOffset, endOffset: formatOffset(this.log.position()) }
    const shared = { ...session, data: copy }
    // Measure the size of the sendable data only. The original `socket.data` may hold references to
    // the whole application.
    this.sessions.add(this.now(), { session, isOwn: true }, sizeOf(shared))
    return shared
  }

  adopt(session: SavedSession): void {
    this.sessions.add(this.now(), { session, isOwn: false }, sizeOf(session))
  }

  restore(pid: string, offset: string): Session | undefined {
    const kept = this.sessions.get(this.now(), pid)
    if (kept === undefined) return undefined
    const { sid, rooms, data, lastOffset, endOffset } = kept.session
    // A client that received the last broadcast to its rooms was up to date when it disconnected.
    // We can then replay from the disconnect, which may be much later than that broadcast. This
    // lets the client recover on a server that started in between, as in a deploy.
    const position = parseOffset(offset === lastOffset ? endOffset : offset)
    const broadcasts = position && this.log.after(position)
    if (position === undefined || broadcasts === undefined) return undefined
    const missedPackets: unknown[][] = []
    for (const broadcast of broadcasts) {
      position.seen.set(broadcast.sender, broadcast.sequence)
      const isForOthers = broadcast.sender === this.localSender && !kept.isOwn
      if (isForOthers || broadcast.data.length === 0 || !reaches(broadcast.options, rooms)) continue
      missedPackets.push([...broadcast.data, formatOffset(position)])
    }
    this.skipSeen(sid, position)
    return { sid, pid, rooms, data, missedPackets }
  }

  private skipSeen(sid: SocketId, { seen }: Position): void {
    const here = this.log.position()
    for (const [sender, sequence] of seen) {
      if (sequence <= (here.seen.get(sender) ?? 0)) continue
      const sequences = this.ahead.get(here.at, sender)?.sequences ?? new Map<SocketId, number>()
      if (sequences.size < MAX_SESSIONS) sequences.set(sid, sequence)
      this.ahead.set(here.at, sender, { sequences, endsAt: here.at + MAX_DELAY_MS })
    }
  }
}

/**
 * Shortens a server id for use in offsets, which every recoverable broadcast carries. 32 random
 * bits are enough to tell servers apart.
 */
function shortened(uid: string): string {
  return uid.slice(0, 8)
}
