import type { BroadcastOptions, Room } from 'socket.io-adapter'
import { sizeOf } from '../../common/size.ts'
import type { Share } from '../../node/load/memory.ts'
import { formatOffset, type Position } from './offset.ts'

export interface LoggedBroadcast {
  readonly sender: string
  readonly sequence: number
  readonly data: readonly unknown[]
  readonly options: BroadcastOptions
}

interface Entry extends LoggedBroadcast {
  readonly index: number
  readonly at: number
  readonly offset: string
  readonly bytes: number
  /** For each room of this broadcast, the index of the previous broadcast to that room. */
  readonly previous: readonly (number | undefined)[]
}

const MAX_BROADCASTS = 100_000
/** The approximate memory of an entry, excluding its data and rooms. */
const ENTRY_BYTES = 1_024
/**
 * The approximate memory that a log entry needs for each of its rooms, excluding the room's name.
 * It covers a slot in the entry's set of rooms, and two slots for finding a room's broadcasts.
 */
const ROOM_BYTES = 48
/**
 * We assume that within this time, every server either receives a broadcast or is notified that it
 * has missed messages.
 */
export const MAX_DELAY_MS = 30_000
const EVERYONE = Symbol('everyone')

/** The recent broadcasts of one namespace, in the order in which this server delivered them. */
export class BroadcastLog {
  private readonly keepMs: number
  private readonly now: () => number
  private readonly share: Share
  private readonly startedAt: number
  private readonly entries = new Map<number, Entry>()
  private readonly lastByRoom = new Map<Room | symbol, Entry>()
  private readonly lastBySender = new Map<string, Pick<Entry, 'at' | 'sequence'>>()
  private firstIndex = 0
  private bytes = 0
  /** The log has every broadcast from this time on. */
  private completeFrom: number

  constructor(keepMs: number, now: () => number, share: Share) {
    this.share = share
    this.keepMs = keepMs
    this.now = now
    this.startedAt = now()
    this.completeFrom = this.startedAt
  }

  /** Returns the offset that clients get with this broadcast. */
  append(broadcast: LoggedBroadcast): string {
    const at = this.now()
    this.lastBySender.set(broadcast.sender, { at, sequence: broadcast.sequence })
    const index = this.firstIndex + this.entries.size
    const offset = formatOffset(this.position())
    const { rooms, except } = broadcast.options
    const roomBytes = ROOM_BYTES * (rooms.size + (except?.size ?? 0))
    const bytes = ENTRY_BYTES + roomBytes + sizeOf([broadcast.data, rooms, except, offset])
    const previous = roomsOf(broadcast).map((room) => this.lastByRoom.get(room)?.index)
    const entry = { ...broadcast, index, at, offset, bytes, previous }
    this.entries.set(index, entry)
    this.bytes += bytes
    this.share.add(bytes)
    for (const room of roomsOf(entry)) this.lastByRoom.set(room, entry)
    this.trim(at)
    return entry.offset
  }

  /** Records that broadcasts up to now may be missing from the log. */
  markGap(): void {
    this.completeFrom = this.now() + 1
  }

  /** Returns the position of a client that has received every broadcast so far. */
  position(): Position {
    const at = this.now()
    const seen = new Map<string, number>()
    for (const [sender, last] of this.lastBySender) {
      if (last.at < at - 2 * MAX_DELAY_MS) this.lastBySender.delete(sender)
      else seen.set(sender, last.sequence)
    }
    return { at, since: Math.max(this.startedAt, at - MAX_DELAY_MS), seen }
  }

  /** The offset of the last broadcast that reached a client in these rooms. */
  lastOffset(rooms: readonly Room[]): string | undefined {
    let last: Entry | undefined
    for (const room of [EVERYONE, ...rooms]) {
      let entry = this.lastByRoom.get(room)
      // Skip broadcasts that excluded this client, as `socket.to(room).emit()` excludes its sender.
      while (entry !== undefined && !reaches(entry.options, rooms)) {
        entry = this.entries.get(entry.previous[roomsOf(entry).indexOf(room)] ?? -1)
      }
      if (entry !== undefined && entry.index > (last?.index ?? -1)) last = entry
    }
    return last?.offset
  }

  /** Every broadcast after the position, or undefined if some may be missing. */
  after({ at, since, seen }: Position): LoggedBroadcast[] | undefined {
    if (at < this.completeFrom) return undefined
    const reached = new Map(seen)
    const found: LoggedBroadcast[] = []
    for (const entry of this.entries.values()) {
      const last = reached.get(entry.sender)
      if (last === undefined ? entry.at < since : entry.sequence <= last) continue
      if (last !== undefined && entry.sequence !== last + 1) return undefined
      reached.set(entry.sender, entry.sequence)
      found.push(entry)
    }
    return found
  }

  clear(): void {
    this.trim(Number.POSITIVE_INFINITY)
  }

  trim(now: number): void {
    for (;;) {
      const oldest = this.entries.get(this.firstIndex)
      if (oldest === undefined) return
      // A busy log must leave memory for other namespaces and for sessions. So the log may use at
      // most three times as much memory as is still free.
      if (oldest.at >= now - this.keepMs && this.entries.size <= MAX_BROADCASTS) {
        if (this.bytes <= 3 * this.share.room) return
        this.share.refuse()
      }
      this.entries.delete(this.firstIndex++)
      this.bytes -= oldest.bytes
      this.share.release(oldest.bytes)
      this.completeFrom = Math.max(this.completeFrom, oldest.at + 1)
      for (const room of roomsOf(oldest)) {
        if (this.lastByRoom.get(room) === oldest) this.lastByRoom.delete(room)
      }
    }
  }
}

export function reaches({ rooms, except }: BroadcastOptions, joined: readonly Room[]): boolean {
  const isIncluded = rooms.size === 0 || joined.some((room) => rooms.has(room))
  return isIncluded && !joined.some((room) => except?.has(room) === true)
}

function roomsOf({ options }: LoggedBroadcast): (Room | symbol)[] {
  return options.rooms.size === 0 ? [EVERYONE] : [...options.rooms]
}
