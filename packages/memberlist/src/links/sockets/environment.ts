import type { Clock } from '../../clock.ts'
import type { Pipe } from '../lanes.ts'
import type { LinkLimits } from '../limits.ts'
import type { LinkSecrets } from './secrets.ts'

/** Everything that a `LinkNode` takes from its surroundings: Node.js, or a virtual network. */
export interface LinkEnvironment {
  readonly clock: Clock
  /** Returns a number from 0 up to, but not including, 1. */
  random(): number
  /** Default: `linkLimits`. */
  readonly limits?: LinkLimits
  /** Creates the sockets of one node. */
  sockets(secrets: LinkSecrets): LinkSockets
}

/** Accepts and opens connections. No callback may run before the call that takes it returns. */
export interface LinkSockets {
  /** Resolves with the bound port, and rejects if it is taken. Port 0 means any free one. */
  listen(host: string, port: number, accepted: (pipe: LinkPipe) => void): Promise<number>
  /** Offers a faster way to that advertised address for processes on the same machine. */
  listenNear?(host: string, port: number): void
  /** Calls `done` once, without a pipe if it failed. `attempt` selects one of the offered keys. */
  dial(
    host: string,
    port: number,
    attempt: number,
    done: (pipe?: LinkPipe) => void,
    handshake?: number,
  ): void
  /** Closes the listener and every connection. */
  close(): Promise<void>
}

/** One connection. Each `write` is one whole frame, with its four bytes of length. */
export interface LinkPipe extends Pipe {
  /** The id of the key by which it was opened, in hex. Without one, key changes never close it. */
  readonly keyId?: string
  start(handler: PipeHandler): void
  /** The process ends now. Sends what waits, or returns what cannot be sent any more. */
  finish?(): Tail | undefined
  /** Takes what the other end's `finish` returned, if it belongs to this connection. */
  append?(tail: Tail): void
  /** Sends what waits without any delay. */
  writeNow?(): void
}

export interface PipeHandler {
  /** One frame, without its length. The bytes are valid only during the call. */
  frame(bytes: Uint8Array): void
  /** The pipe was full, and has room again. */
  drained(): void
  /** Called once, whichever side closed it. */
  closed(): void
}

/** The end of what was written to a connection, to be brought to the peer in another way. */
export interface Tail {
  readonly connection: string
  /** How many bytes come before it. */
  readonly offset: number
  readonly bytes: Uint8Array
}
