import type { Clock } from '../../clock.ts'
import { MemberlistError } from '../../errors.ts'
import { limits } from '../../limits.ts'
import type { StreamConnection } from '../../transport/transport.ts'
import { decodeErr, ErrView } from '../../wire/err.ts'
import { ERR } from '../../wire/message-type.ts'
import type { PacketSecurity } from '../../wire/packet-security.ts'
import { readerOf } from '../../wire/reader.ts'
import type { RejectionReason } from '../../wire/rejection.ts'
import { EMPTY } from '../../wire/span.ts'
import type { StreamMessage, StreamRole } from '../../wire/stream.ts'
import { StreamReader } from '../../wire/stream-reader.ts'
import { refusals, StreamRejection } from '../../wire/stream-refusal.ts'
import { StreamSealer } from '../../wire/stream-sealer.ts'
import { textFromBytes } from '../../wire/text.ts'
import { refusalSentences } from '../events/warnings.ts'

/** How many bytes are compressed and encrypted at a time: a few milliseconds of work. */
const SLICE_BYTES = 128 * 1024
/**
 * How many bytes are decoded in one step. Memory is reserved between steps, so a small message that
 * is decompressed within one step gets no extra reservation.
 */
const READ_BYTES = 64 * 1024

/** Lets packets and timers run between two slices of work. */
export function yieldToLoop(clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    clock.defer(resolve)
  })
}

/**
 * The streams that wait for a turn to decode buffered input. Each open stream appears at most once.
 */
const waitingReaders = new WeakMap<Clock, (() => void)[]>()

/**
 * Waits until this stream may decode its next slice. Only one waiting stream is resumed per turn of
 * the event loop, however much data the peers send.
 */
function takeTurn(clock: Clock): Promise<void> {
  const readers = waitingReaders.getOrInsert(clock, [])
  const nextReader = (): void => {
    readers.shift()?.()
    if (readers.length > 0) clock.defer(nextReader)
  }
  return new Promise((resolve) => {
    if (readers.push(resolve) === 1) clock.defer(nextReader)
  })
}

/**
 * Encodes and writes one message. Resolves with the number of bytes written, once the socket has
 * accepted them.
 * @param writing called between encoding and writing
 */
export async function writeMessage(
  clock: Clock,
  stream: StreamConnection,
  message: Uint8Array,
  security: PacketSecurity,
  role: StreamRole,
  writing?: () => void,
): Promise<number> {
  const sealer = new StreamSealer(message, security, role)
  while (!sealer.step(SLICE_BYTES)) await yieldToLoop(clock)
  if (sealer.failure !== undefined) {
    throw new MemberlistError(
      'ERR_TOO_LARGE',
      `A message of ${message.length} bytes is more than a stream may carry.`,
      { data: { bytes: message.length } },
    )
  }
  writing?.()
  let bytes = 0
  for (const chunk of sealer.output()) {
    bytes += chunk.length
    await stream.write(chunk)
  }
  return bytes
}

/**
 * Reads the one message of a stream.
 * @param hold reserves memory, and resolves when the stream may use that many bytes
 * @param first the bytes that the caller has already read
 * @throws StreamRejection, or the errors of `StreamConnection.read`
 */
export async function readMessage(
  clock: Clock,
  stream: StreamConnection,
  security: PacketSecurity,
  role: StreamRole,
  received: (bytes: number) => void,
  hold: (bytes: number) => Promise<void> | undefined,
  first: Uint8Array = EMPTY,
): Promise<StreamMessage> {
  const reader = new StreamReader(security, role)
  received(first.length)
  reader.push(first)
  for (;;) {
    const waits = hold(reader.needs(READ_BYTES))
    if (waits !== undefined) await waits
    const progress = reader.step(READ_BYTES)
    if (progress === 'rejected') {
      throw new StreamRejection(reader.failure ?? 'malformed', reader.errReply, reader.otherLabel)
    }
    if (progress === 'done' && reader.message !== undefined) return reader.message
    if (progress === 'busy') {
      await takeTurn(clock)
      continue
    }
    const chunk = await stream.read()
    if (chunk === undefined) reader.end()
    else {
      received(chunk.length)
      reader.push(chunk)
    }
  }
}

/** @throws MemberlistError ERR_PROTOCOL if the reply is an error or has an unexpected type */
export function checkReply(message: StreamMessage, expected: number, peer: string): void {
  if (message.type === expected) return
  if (message.type === ERR) {
    const view = new ErrView()
    const text = decodeErr(readerOf(message), view) ? reasonIn(view) : 'unreadable'
    throw new MemberlistError('ERR_PROTOCOL', `${peer} refused: ${text}.`, {
      data: { peer, answer: text },
    })
  }
  throw new MemberlistError(
    'ERR_PROTOCOL',
    `${peer} answered with message type ${message.type} instead of ${expected}.`,
    { data: { peer, type: message.type, expected } },
  )
}

/** Whether the error says that the peer refused the stream because it is overloaded. */
export function isPeerFull(error: unknown): boolean {
  return error instanceof MemberlistError && error.data['answer'] === refusals.overloaded
}

function reasonIn({ message: { bytes, start, end } }: ErrView): string {
  return textFromBytes(bytes, start, Math.min(end, start + limits.refusalBytes))
}

/** Creates the error for a reply that we could not decode, with advice for the operator. */
export function answerRefused(reason: RejectionReason, peer: string): MemberlistError {
  let what = refusalSentences[reason] ?? `did not answer as a member: ${reason}`
  if (reason === 'unknown-type') {
    what =
      'is not a member: it answered in another protocol, such as HTTP or TLS. ' +
      'The port may be wrong: use the gossip port'
  } else if (reason === 'empty' || reason === 'truncated') {
    what =
      'closed the stream without an answer: it has another label, is overloaded, or is not a member. ' +
      'Check its log, and that this is its gossip port'
  }
  return new MemberlistError('ERR_PROTOCOL', `${peer} ${what}.`, { data: { peer, reason } })
}

/**
 * Creates the error for a broken stream. It lists the likely causes, because a peer that refuses us
 * may close the stream before we have read its reason.
 */
export function brokenOff(error: MemberlistError, peer: string): MemberlistError {
  const { reason } = error.data
  return new MemberlistError(
    'ERR_UNREACHABLE',
    `${peer} broke the stream off (${String(reason)}): it has another label or key, is overloaded, or went down.`,
    { data: error.data, cause: error },
  )
}
