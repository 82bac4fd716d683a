import type { BroadcastOptions, ClusterMessage, Room } from 'socket.io-adapter'
import { snapshot } from '../channel/snapshot.ts'
import { attempt } from '../support/attempt.ts'
import type { SavedSession } from './sessions.ts'

/** Socket.IO's packet type for an event from `emit`. */
export const EVENT = 2
/** Our own message type for sharing a session. */
export const SESSION = 'session'

export interface Packet {
  readonly type: number
  readonly data: readonly unknown[]
  readonly id?: number
}

/** `BroadcastOptions` as they are sent to other servers, with arrays instead of sets. */
interface Target {
  readonly rooms: readonly Room[]
  readonly except: readonly Room[]
  readonly flags: BroadcastOptions['flags']
}

export interface Broadcast {
  readonly packet: Packet
  readonly opts: Target
  /**
   * The sequence number of this broadcast among the sender's recoverable broadcasts. Other
   * broadcasts have none.
   */
  readonly sequence?: number
}

export type Message =
  | ClusterMessage
  | { readonly type: typeof SESSION; readonly uid: string; readonly data: SavedSession }

export function toTarget({ rooms, except, flags }: BroadcastOptions): Target {
  return { rooms: [...rooms], except: [...(except ?? [])], flags }
}

export function toOptions({ rooms, except, flags = {} }: Target): BroadcastOptions {
  return { rooms: new Set(rooms), except: new Set(except), flags }
}

/** Socket.IO replays only events that are not volatile and expect no acknowledgement. */
export function isRecoverable(packet: Packet, { flags }: BroadcastOptions): boolean {
  return packet.type === EVENT && packet.id === undefined && flags?.volatile === undefined
}

/**
 * Returns `socket.data` or a handshake without the properties that cannot be sent, such as a timer.
 * Otherwise one such socket would make a whole `fetchSockets` reply fail.
 */
export function sendable(value: unknown): unknown {
  const whole = copyOf(value)
  if (whole !== undefined || typeof value !== 'object' || value === null) return whole
  const entries = attempt(() => Object.entries(value)) ?? []
  return Object.fromEntries(entries.map(([key, each]) => [key, copyOf(each)]))
}

/**
 * Copies a value, or returns undefined if it cannot be sent. The value is nested as deeply as in a
 * real reply, so that the same depth limit applies.
 */
function copyOf(value: unknown): unknown {
  return snapshot({ data: { sockets: [{ data: { value } }] } })?.data.sockets[0].data.value
}
