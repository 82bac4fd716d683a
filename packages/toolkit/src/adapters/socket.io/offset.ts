/**
 * How far a client has read in the stream of broadcasts. Servers get the broadcasts of different
 * senders in different orders, so a single number cannot mean the same on every server. A position
 * is a version vector instead. To keep it short, it lists only the senders that were active
 * recently.
 */
export interface Position {
  /** When the client was at this position, in milliseconds since the epoch. */
  readonly at: number
  /**
   * The time from which broadcasts are replayed if their sender is not in `seen`. That map lists
   * only recently active senders. We assume that the client missed any other sender's broadcasts
   * from this time on.
   */
  readonly since: number
  /** The sequence number of the last broadcast of each sender. */
  readonly seen: Map<string, number>
}

// An offset is a list of fields separated by dots: `at`, the difference `at - since`, and then up
// to 256 pairs of sender and sequence number. Numbers are in base 36.
const GRAMMAR = /^[\da-z]{1,10}\.-?[\da-z]{1,10}(?:\.\w{1,8}\.[\da-z]{1,10}){0,256}$/

export function formatOffset({ at, since, seen }: Position): string {
  let offset = `${at.toString(36)}.${(at - since).toString(36)}`
  for (const [sender, sequence] of seen) offset += `.${sender}.${sequence.toString(36)}`
  return offset
}

/**
 * Parses an offset, or returns undefined if it is invalid. It comes from a client, so it can be any
 * text.
 */
export function parseOffset(offset: string): Position | undefined {
  if (!GRAMMAR.test(offset)) return undefined
  const fields = offset.split('.')
  const numberAt = (index: number): number => Number.parseInt(fields[index], 36)
  const seen = new Map<string, number>()
  for (let index = 2; index < fields.length; index += 2) {
    seen.set(fields[index], numberAt(index + 1))
  }
  return { at: numberAt(0), since: numberAt(0) - numberAt(1), seen }
}
