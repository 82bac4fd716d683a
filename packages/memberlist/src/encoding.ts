import { MemberlistError } from './errors.ts'

/**
 * Returns the encoding that a text file's byte order mark names, or UTF-8 if it has none.
 * @throws MemberlistError ERR_CONFIG for UTF-16 without a mark, which can pass as valid UTF-8
 */
export function encodingOf([first, second]: Uint8Array, source: string): string {
  if (first === 0 || second === 0) throw unknownEncoding(source)
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

export function unknownEncoding(source: string): MemberlistError {
  const text = `${source} is neither UTF-8 nor UTF-16 with a byte order mark; save it as UTF-8.`
  return new MemberlistError('ERR_CONFIG', text)
}
