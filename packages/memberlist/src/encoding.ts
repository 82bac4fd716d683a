/**
 * Detects a text file's encoding from its first two bytes. Without a byte order mark, the file is
 * UTF-16 if exactly one of them is zero.
 */
export function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first > 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second > 0)) return 'utf-16be'
  return 'utf-8'
}
