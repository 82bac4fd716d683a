import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'

// The wire format of the rate limit requests between processes. It is binary instead of JSON, because
// a busy server sends one such request for each request that it serves.
//
//   handler                request              reply
//   hearsay:KIND:count     head text | takes    results; the head is "VIEW" or "VIEW INSTANCE"
//   hearsay:KIND:fetch     keys                 copies
//   hearsay:KIND:store     copies               nothing
//   hearsay:KIND:restore   tallies              nothing
//   hearsay:KIND:notice    tallies              one-way
//   hearsay:KIND:late      head text | takes    one-way; the head is "ORDER OWNER"

/**
 * A count request normally starts with a hash of the sender's list of key owners. A forwarded
 * request has this value instead. The receiver then counts the operations without comparing the
 * lists, so that requests are not forwarded in circles. It only forwards them again if its own list
 * of owners changes before it has counted them.
 */
export const FORWARDED = ''

/**
 * Builds the header of a request that only the given process instance may count. Releases up to 0.5
 * cannot read it.
 */
export function addressed(instance: string, view: string): string {
  return `${view} ${instance}`
}

/**
 * Returns the hash of the sender's list of key owners from a request's header, or undefined if the
 * request is addressed to another process instance.
 */
export function viewFor(instance: string, head: string): string | undefined {
  const space = head.indexOf(' ')
  if (space < 0) return head
  return head.slice(space + 1) === instance ? head.slice(0, space) : undefined
}

export interface Codec<Item> {
  write(writer: ByteWriter, item: Item): void
  /** Returns undefined if the item is malformed. */
  read(reader: ByteReader): Item | undefined
}

export const keyCodec: Codec<string> = {
  write: (writer, key) => void writer.text(key),
  read: (reader) => reader.text(reader.left),
}

const writer = new ByteWriter(8_192)

export function encode<Item>(codec: Codec<Item>, items: Iterable<Item>, view?: string): Uint8Array {
  if (view !== undefined) writer.text(view)
  for (const item of items) codec.write(writer, item)
  return writer.take()
}

/** Decodes a list of items. Returns undefined if the data is malformed. */
export function decode<Item>(
  codec: Codec<Item>,
  data: Uint8Array | ByteReader,
): Item[] | undefined {
  const reader = data instanceof ByteReader ? data : new ByteReader(data)
  const items: Item[] = []
  while (reader.left > 0 && !reader.failed) {
    const item = codec.read(reader)
    if (item === undefined) return undefined
    items.push(item)
  }
  return reader.failed ? undefined : items
}

export function decodeCount<Take>(
  codec: Codec<Take>,
  data: Uint8Array,
): { view: string; takes: Take[] } | undefined {
  const reader = new ByteReader(data)
  const view = reader.text(data.length)
  const takes = decode(codec, reader)
  return takes && { view, takes }
}
