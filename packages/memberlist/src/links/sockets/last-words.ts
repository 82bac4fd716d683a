import { ByteReader, ByteWriter } from '../../wire/bytes.ts'
import { FIRST_OPTIONAL_TYPE } from '../frame.ts'
import { linkLimits } from '../limits.ts'
import type { Rest } from './environment.ts'
import { LinkPort } from './link-port.ts'
import { LinkSecrets, type LinkSecurity } from './secrets.ts'

// 128 rest  connection text | offset uint | bytes
//
// Node's TLS takes one write in each turn of the event loop, and `process.exit` has no next turn. So the
// last messages and the goodbye would stay behind. Another thread brings them to the peer on a
// connection of its own, and the peer reads them as if they had come on the first one.

export const REST_TYPE = FIRST_OPTIONAL_TYPE

/** What a link could not send before its process ends, and where it has to go. Plain data. */
export interface LastWords extends Rest {
  readonly host: string
  readonly port: number
  /** A key that the peer has. */
  readonly keyId: string
}

/** Resolves when each peer has read its part, or cannot be reached. Never rejects. */
export async function sendLastWords(
  security: LinkSecurity,
  all: readonly LastWords[],
): Promise<void> {
  if (all.length === 0) return
  const secrets = new LinkSecrets(security)
  const sockets = new LinkPort(secrets, linkLimits)
  const keyIds = secrets.offered.map(({ keyId }) => keyId.toString('hex'))
  const send = (words: LastWords, done: () => void): void => {
    sockets.dial(words.host, words.port, Math.max(0, keyIds.indexOf(words.keyId)), (pipe) => {
      if (pipe === undefined) done()
      pipe?.start({ frame: () => undefined, drained: () => undefined, closed: done })
      pipe?.write(encodeRest(words))
      pipe?.close()
    })
  }
  await Promise.all(all.map((words) => new Promise<void>((resolve) => send(words, resolve))))
}

export function encodeRest({ connection, offset, bytes }: Rest): Uint8Array {
  const writer = new ByteWriter().beginFrame().byte(REST_TYPE)
  return writer.text(connection).uint(offset).raw(bytes).takeFrame()
}

/** From the type byte on. Undefined: it is none. */
export function decodeRest(frame: Uint8Array): Rest | undefined {
  const reader = new ByteReader(frame, 1)
  const connection = reader.text(linkLimits.nameBytes)
  const rest = { connection, offset: reader.uint(), bytes: reader.rest() }
  return reader.failed ? undefined : rest
}
