import { MemberlistError } from '../errors.ts'

/**
 * Decodes text as people save it: UTF-8 or UTF-16, with or without a byte order mark. Anything else
 * is refused, because a guess would silently change names and values.
 */
export class TextReader {
  private readonly source: string
  private decoder: InstanceType<typeof TextDecoder> | undefined
  private head: Uint8Array = new Uint8Array(0)

  /** @param source Names the input in messages. */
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

/** Without a mark, the zero byte beside a first character of ASCII shows UTF-16. */
export function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first > 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second > 0)) return 'utf-16be'
  return 'utf-8'
}
