import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import type { Chain, LeaseEntry, Message } from './machine/messages.ts'

// A compact binary encoding for the four messages that every use of a lock causes. The format is
// described in docs/internals/links.md.

const ACQUIRE = 1
const GRANT = 2
const RELEASE = 3
const FORGET = 4

/**
 * Tags for encoding a process id. The id is often that of the link's sender or recipient, and then
 * the tag alone encodes it.
 */
const SENDER = 0
const RECIPIENT = 1
const OTHER = 2

/** The process ids at the two ends of a link. */
export interface Ends {
  readonly sender: string
  readonly recipient: string
}

type LockMessage = Extract<Message, { type: 'acquire' | 'grant' | 'release' | 'forget' }>

const writer = new ByteWriter(8_192)

/** Encodes messages as one frame. Returns undefined if any of them has no binary form. */
export function encodeLockFrame(messages: readonly Message[], ends: Ends): Uint8Array | undefined {
  if (!messages.every(hasBinaryForm)) return undefined
  for (const message of messages) write(message, ends)
  return writer.take()
}

/** Decodes the messages of a frame. Returns undefined if any part of the frame is malformed. */
export function decodeLockFrame(frame: Uint8Array, ends: Ends): Message[] | undefined {
  const reader = new ByteReader(frame)
  const messages: Message[] = []
  while (reader.left > 0) {
    const message = read(reader, ends)
    if (message === undefined) return undefined
    messages.push(message)
  }
  return reader.failed ? undefined : messages
}

/**
 * Whether a message can be encoded in binary. It must be one of the four lock messages, and no lock
 * name in it may contain a lone surrogate. UTF-8 cannot encode a lone surrogate, so two different
 * names could arrive as the same name.
 */
function hasBinaryForm(message: Message): message is LockMessage {
  const { type } = message
  if (type === 'forget') return message.leases.every(([name]) => name.isWellFormed())
  return (
    (type === 'acquire' || type === 'grant' || type === 'release') && message.name.isWellFormed()
  )
}

function write(message: LockMessage, ends: Ends): void {
  switch (message.type) {
    case 'acquire':
      writeProcess(writer.byte(ACQUIRE).text(message.name), message.owner, ends)
      writer.uint(message.ticket).double(message.stamp).double(message.leaseMs)
      writer.double(message.waitedMs).uint(message.floor).byte(Number(message.isRetry))
      return
    case 'grant':
      writeProcess(writer.byte(GRANT).text(message.name), message.owner, ends)
      writer.uint(message.ticket).double(message.stamp).double(message.leaseMs).uint(message.token)
      writeChain(message.chain, ends)
      return
    case 'release':
      writeProcess(writer.byte(RELEASE).text(message.name), message.owner, ends)
      writer.uint(message.ticket)
      return
    case 'forget':
      writer.byte(FORGET).uint(message.epoch).uint(message.leases.length)
      for (const [name, ticket, token] of message.leases) writer.text(name).uint(ticket).uint(token)
  }
}

function read(from: ByteReader, ends: Ends): LockMessage | undefined {
  switch (from.byte()) {
    case ACQUIRE:
      return {
        type: 'acquire',
        name: readText(from),
        owner: readProcess(from, ends),
        ticket: from.uint(),
        stamp: readTime(from),
        leaseMs: readTime(from),
        waitedMs: readTime(from),
        floor: from.uint(),
        isRetry: from.uint(1) === 1,
      }
    case GRANT:
      return {
        type: 'grant',
        name: readText(from),
        owner: readProcess(from, ends),
        ticket: from.uint(),
        stamp: readTime(from),
        leaseMs: readTime(from),
        token: from.uint(),
        chain: readChain(from, ends),
      }
    case RELEASE:
      return {
        type: 'release',
        name: readText(from),
        owner: readProcess(from, ends),
        ticket: from.uint(),
      }
    case FORGET:
      return { type: 'forget', epoch: from.uint(), leases: readList(from, readLease) }
    default:
      return undefined
  }
}

function writeChain({ epoch, client, quorum, voters, route }: Chain, ends: Ends): void {
  writeProcess(writer.uint(epoch), client, ends)
  writer.uint(quorum)
  writePositions(voters)
  writePositions(route)
}

function readChain(from: ByteReader, ends: Ends): Chain {
  return {
    epoch: from.uint(),
    client: readProcess(from, ends),
    quorum: from.uint(),
    voters: readList(from, readPosition),
    route: readList(from, readPosition),
  }
}

function writeProcess(out: ByteWriter, id: string, { sender, recipient }: Ends): void {
  if (id === sender) out.byte(SENDER)
  else if (id === recipient) out.byte(RECIPIENT)
  else out.byte(OTHER).text(id)
}

function readProcess(from: ByteReader, { sender, recipient }: Ends): string {
  const form = from.uint(OTHER)
  return form === SENDER ? sender : form === RECIPIENT ? recipient : readText(from)
}

function writePositions(positions: readonly number[]): void {
  writer.uint(positions.length)
  for (const position of positions) writer.uint(position)
}

function readPosition(from: ByteReader): number {
  return from.uint()
}

function readLease(from: ByteReader): LeaseEntry {
  return [readText(from), from.uint(), from.uint()]
}

function readList<Item>(from: ByteReader, readItem: (from: ByteReader) => Item): Item[] {
  const items: Item[] = []
  for (let left = from.count(1); left > 0 && !from.failed; left--) items.push(readItem(from))
  return items
}

function readText(from: ByteReader): string {
  return from.text(from.left)
}

/** Reads a time and rejects NaN and infinity, with which a lease would never expire. */
function readTime(from: ByteReader): number {
  const time = from.double()
  if (!Number.isFinite(time)) from.fail()
  return time
}
