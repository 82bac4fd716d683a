import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'

// The wire format of the rate limit requests between processes. It is binary instead of JSON,
// because a server may send one such request for each request that it serves.
//
//   handler                request                        reply
//   hearsay:KIND:count     "VIEW INSTANCE", operations    results
//   hearsay:KIND:fetch     keys                           entries (`Copy`)
//   hearsay:KIND:store     entries (`Copy`)               empty
//   hearsay:KIND:restore   key states (`Tally`)           empty, or one-way
//   hearsay:KIND:notice    key states (`Tally`)           one-way
//   hearsay:KIND:late      "ORDER OWNER", operations      one-way
//
// KIND names the algorithm. The quoted parts are text headers. VIEW is a hash of the list of key
// owners. INSTANCE is the receiver's instance id, if the sender knows it. ORDER is a Lamport
// time, and OWNER names the owner whose answer is late.

/**
 * Marks a forwarded count request. A normal request carries a hash of the list of key owners
 * instead, and is forwarded if the receiver's hash differs. A forwarded request skips that check,
 * so it cannot travel in circles. It is forwarded again only if the owners change before the
 * receiver has counted it.
 */
export const FORWARDED = ''

/** Builds the header of a request that only the given process instance may count, if one is given. */
export function addressed(instance: string | undefined, view: string): string {
  return instance === undefined ? view : `${view} ${instance}`
}

/**
 * Parses the header of a count request. Returns the sender's hash of the list of key owners, or
 * `FORWARDED`. Returns undefined if the request is meant for another process instance.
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
