import { MemberlistError } from '@hearsay/memberlist'
import { encodingOf } from '@hearsay/memberlist/internal'

/**
 * Decodes UTF-8 or UTF-16 text. Without a byte order mark, UTF-16 is recognized by a zero byte in
 * the first character. Invalid text is rejected, because guessing another encoding could silently
 * change names and values.
 */
export class TextReader {
  private readonly source: string
  private decoder: InstanceType<typeof TextDecoder> | undefined
  private head: Uint8Array = new Uint8Array(0)

  /** @param source The name of the input, for error messages. */
  constructor(source: string) {
    this.source = source
  }

  /** @throws MemberlistError ERR_CONFIG */
  read(chunk: Uint8Array, isLast = false): string {
    let bytes = chunk
    if (this.decoder === undefined) {
      if (this.head.length > 0) bytes = Buffer.concat([this.head, chunk])
      if (bytes.length < 2 && !isLast) {
        this.head = bytes
        return ''
      }
      this.decoder = new TextDecoder(encodingOf(bytes), { fatal: true })
    }
    try {
      return this.decoder.decode(bytes, { stream: !isLast })
    } catch {
      throw new MemberlistError(
        'ERR_CONFIG',
        `${this.source} is neither UTF-8 nor UTF-16 (perhaps Latin-1); save it as UTF-8.`,
      )
    }
  }
}

export function decodeText(bytes: Uint8Array, source: string): string {
  return new TextReader(source).read(bytes, true)
}
