import {
  EMPTY,
  type PacketSecurity,
  type StreamMessage,
  StreamReader,
  type StreamRole,
  StreamSealer,
} from '@hearsay/memberlist/wire'
import type { Scenario } from '../scenario.ts'
import { StateMessage, type StreamContent } from './state-message.ts'

const ALL = Number.MAX_SAFE_INTEGER

/**
 * To save time, a stream message above this size is not decoded: the receiver gets the original
 * bytes. The message is still encoded to measure its size on the wire. The tests of the wire format
 * show that decoding would return the same bytes.
 */
const OPENED_UP_TO_BYTES = 64 * 1024

/** The cache of message sizes is cleared when it reaches this many entries. */
const MAX_KNOWN_SIZES = 4_096

/** A message as its receiver reads it. `start` and `end` mark the body, without the type byte. */
export type Received = Pick<StreamMessage, 'bytes' | 'start' | 'end'>

/** The settings that decide whether streams are compressed and encrypted. */
export interface Sealing {
  readonly scenario: Scenario
  readonly security: PacketSecurity
}

/**
 * Wraps stream messages in the layers of the wire format, such as compression, and unwraps them at
 * the receiver.
 */
export class StreamLayers {
  private readonly world: Sealing
  private readonly knownSizes = new Map<string, number>()

  constructor(world: Sealing) {
    this.world = world
  }

  /**
   * Returns the size of a message on the wire. The size of a push/pull is cached if it lists the
   * whole member table and all members are alive. Push/pulls with the same table and the same
   * length of user state share that size, although compression may make their real sizes differ.
   */
  bytesOnWire(content: StreamContent, role: StreamRole): number {
    if (!(content instanceof StateMessage)) return this.sizeOf(content, role)
    const key = content.sizeKey
    if (key === undefined) return this.sizeOf(content, role)
    const known = this.knownSizes.get(key)
    if (known !== undefined) return known
    const bytes = this.sizeOf(content, role)
    if (this.knownSizes.size >= MAX_KNOWN_SIZES) this.knownSizes.clear()
    this.knownSizes.set(key, bytes)
    return bytes
  }

  open(content: StreamContent, role: StreamRole): Received {
    const message = content.bytes()
    const { scenario, security } = this.world
    if (scenario.mode === 'messages' || message.length > OPENED_UP_TO_BYTES) {
      return { bytes: message, start: 1, end: message.length }
    }
    const reader = new StreamReader(security, role)
    for (const chunk of this.seal(message, role)) reader.push(chunk)
    reader.end()
    reader.step(ALL)
    // Unreadable bytes become an empty message, which the receiver refuses.
    return reader.message ?? { bytes: EMPTY, start: 0, end: 0 }
  }

  private sizeOf(content: StreamContent, role: StreamRole): number {
    const message = content.bytes()
    if (this.world.scenario.mode === 'messages') return message.length
    return this.seal(message, role).reduce((sum, chunk) => sum + chunk.length, 0)
  }

  private seal(message: Uint8Array, role: StreamRole): readonly Uint8Array[] {
    const sealer = new StreamSealer(message, this.world.security, role)
    sealer.step(ALL)
    return sealer.output()
  }
}
