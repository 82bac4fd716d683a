import { encodingOf, unknownEncoding } from '@hearsay/memberlist/internal'

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark. Other text is rejected, because guessing its
 * encoding could silently change names and values.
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
      this.decoder = new TextDecoder(encodingOf(bytes, this.source), { fatal: true })
    }
    try {
      return this.decoder.decode(bytes, { stream: !isLast })
    } catch {
      throw unknownEncoding(this.source)
    }
  }
}

export function decodeText(bytes: Uint8Array, source: string): string {
  return new TextReader(source).read(bytes, true)
}
