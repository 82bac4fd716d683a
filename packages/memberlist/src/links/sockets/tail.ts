import { ByteReader, ByteWriter } from '../../wire/bytes.ts'
import { FIRST_OPTIONAL_TYPE } from '../frame.ts'
import { linkLimits } from '../limits.ts'
import type { LinkPipe, Tail } from './environment.ts'
import { LinkPort } from './link-port.ts'
import { LinkSecrets, type LinkSecurity } from './secrets.ts'

// 128 tail  connection text | offset uint | bytes
//
// Node's TLS accepts one write per turn of the event loop, and after `process.exit` there is no next
// turn. A link's last messages and its `bye`, which we call the tail, would therefore be lost.
// Another thread sends the tail on a new connection, and the peer reads it as if it had arrived on
// the original one.

export const TAIL_TYPE = FIRST_OPTIONAL_TYPE

/**
 * The bytes that a link could not send before its process exits, with the peer's address. The
 * object is plain data, so it can be passed to another thread.
 */
export interface AddressedTail extends Tail {
  readonly host: string
  readonly port: number
  /** The id of a key that the peer is known to have. */
  readonly keyId: string
  readonly handshake: number | undefined
}

/**
 * Sends each tail (the bytes that a link could not send before its process exits) on a new
 * connection. Resolves when all these connections have closed or failed. Never rejects.
 */
export async function sendTails(
  security: LinkSecurity,
  all: readonly AddressedTail[],
): Promise<void> {
  if (all.length === 0) return
  const secrets = new LinkSecrets(security)
  const sockets = new LinkPort(secrets, linkLimits)
  const keyIds = secrets.offered.map(({ keyId }) => keyId.toString('hex'))
  const send = (tail: AddressedTail, done: () => void): void => {
    const dialled = (pipe: LinkPipe | undefined): void => {
      if (pipe === undefined) done()
      pipe?.start({ frame: () => undefined, drained: () => undefined, closed: done })
      pipe?.write(encodeTail(tail))
      pipe?.close()
    }
    const attempt = Math.max(0, keyIds.indexOf(tail.keyId))
    sockets.dial(tail.host, tail.port, attempt, dialled, tail.handshake)
  }
  await Promise.all(all.map((tail) => new Promise<void>((resolve) => send(tail, resolve))))
}

export function encodeTail({ connection, offset, bytes }: Tail): Uint8Array {
  const writer = new ByteWriter().beginFrame().byte(TAIL_TYPE)
  return writer.text(connection).uint(offset).raw(bytes).takeFrame()
}

/** Decodes a tail frame without its length prefix. Returns undefined if it is malformed. */
export function decodeTail(frame: Uint8Array): Tail | undefined {
  const reader = new ByteReader(frame, 1)
  const connection = reader.text(linkLimits.nameBytes)
  const tail = { connection, offset: reader.uint(), bytes: reader.rest() }
  return reader.failed ? undefined : tail
}
