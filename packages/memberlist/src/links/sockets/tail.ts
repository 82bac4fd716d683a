import { ByteReader, ByteWriter } from '../../wire/bytes.ts'
import { FIRST_OPTIONAL_TYPE } from '../frame.ts'
import { linkLimits } from '../limits.ts'
import type { LinkPipe, Tail } from './environment.ts'
import { LinkPort } from './link-port.ts'
import { LinkSecrets, type LinkSecurity } from './secrets.ts'

// 128 tail  connection text | offset uint | bytes
//
// Node's TLS takes one write in each turn of the event loop, and `process.exit` has no next turn. So the
// last messages and the goodbye would stay behind. Another thread brings them to the peer on a
// connection of its own, and the peer reads them as if they had come on the first one.

export const TAIL_TYPE = FIRST_OPTIONAL_TYPE

/** What a link could not send before its process exits, and the peer's address. It is plain data. */
export interface AddressedTail extends Tail {
  readonly host: string
  readonly port: number
  /** A key that the peer has. */
  readonly keyId: string
  readonly handshake: number | undefined
}

/** Resolves when each peer has read its part, or cannot be reached. Never rejects. */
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

/** From the type byte on. Returns undefined if it is malformed. */
export function decodeTail(frame: Uint8Array): Tail | undefined {
  const reader = new ByteReader(frame, 1)
  const connection = reader.text(linkLimits.nameBytes)
  const tail = { connection, offset: reader.uint(), bytes: reader.rest() }
  return reader.failed ? undefined : tail
}
