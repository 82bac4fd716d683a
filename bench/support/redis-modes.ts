// The ways in which ioredis can send commands. A benchmark tries all, and measures the fastest.
import type { Socket } from 'node:net'

export const REDIS_MODES = ['plain', 'pipelined', 'corked'] as const

export interface Corkable {
  readonly stream?: Socket
  sendCommand(...command: unknown[]): unknown
}

/**
 * Sends the commands of one turn of the event loop together. Otherwise ioredis makes a system call
 * for each command, unless it uses TLS, where Node batches the writes. Auto-pipelining batches too,
 * but its bookkeeping costs so much that Redis would be faster with TLS than without.
 */
export function corkEachTurn(client: Corkable): void {
  const send = client.sendCommand.bind(client)
  client.sendCommand = (...command) => {
    const { stream } = client
    if (stream?.writableCorked === 0) {
      stream.cork()
      setImmediate(() => stream.uncork())
    }
    return send(...command)
  }
}
