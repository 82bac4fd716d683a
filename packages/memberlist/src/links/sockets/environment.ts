import type { Clock } from '../../clock.ts'
import type { Pipe } from '../lanes.ts'
import type { LinkLimits } from '../limits.ts'
import type { LinkSecrets } from './secrets.ts'

/**
 * The clock, randomness and sockets of a `LinkNode`, provided by Node.js or by a virtual network.
 */
export interface LinkEnvironment {
  readonly clock: Clock
  /** Returns a number from 0 up to, but not including, 1. */
  random(): number
  /** Default: `linkLimits`. */
  readonly limits?: LinkLimits
  /** Creates the sockets of one node. */
  sockets(secrets: LinkSecrets): LinkSockets
}

/** Accepts and opens connections. No method may call its callback before it has returned. */
export interface LinkSockets {
  /**
   * Resolves with the bound port, and rejects if the port is in use. Port 0 means any free port.
   */
  listen(host: string, port: number, accepted: (pipe: LinkPipe) => void): Promise<number>
  /**
   * Also accepts connections from this machine on a faster, local socket for the advertised
   * address.
   */
  listenOnUnixSocket?(host: string, port: number): void
  /**
   * Opens a connection, and calls `done` once: with a pipe, or on failure with the system's error
   * code, if there is one. `attempt` selects which of our keys to try.
   */
  dial(
    host: string,
    port: number,
    attempt: number,
    done: (pipe?: LinkPipe, errorCode?: string) => void,
    handshake?: number,
  ): void
  /** Closes the listener and every connection. */
  close(): Promise<void>
}

/** One connection. Each `write` passes one whole frame, including its four-byte length prefix. */
export interface LinkPipe extends Pipe {
  /**
   * The hex id of the gossip key with which the connection was opened. If it is undefined, removing
   * a key never closes this connection.
   */
  readonly keyId?: string
  start(handler: PipeHandler): void
  /**
   * Flushes the queued frames as the process exits, or returns them if they can no longer be sent.
   */
  finish?(): Tail | undefined
  /**
   * Appends the last bytes of an exiting peer, which it had to send on a separate connection (see
   * `finish`). They are ignored if they belong to another connection.
   */
  append?(tail: Tail): void
}

export interface PipeHandler {
  /** Receives one frame, without its length prefix. The bytes are valid only during the call. */
  frame(bytes: Uint8Array): void
  /** Called when the pipe has room again after it was full. */
  drained(): void
  /** Called once when the connection has closed, whichever side closed it. */
  closed(): void
}

/**
 * The last bytes that an exiting process could not send on a connection. They are sent on a new
 * connection instead.
 */
export interface Tail {
  readonly connection: string
  /** The position of `bytes` in the original connection's byte stream. */
  readonly offset: number
  readonly bytes: Uint8Array
}
