import { limits } from '../limits.ts'
import { AckView, decodeAck } from './ack.ts'
import { AliveView, decodeAlive } from './alive.ts'
import { CompressView, decodeCompress, LZW, SNAPPY } from './compress.ts'
import { decrypt } from './encryption.ts'
import { decodeErr, ErrView } from './err.ts'
import { beginsLikeStream, SIGNATURE_LENGTH } from './foreign-bytes.ts'
import { Keyring } from './keyring.ts'
import { checkLabel, readLabel } from './label.ts'
import { LzwDecoder } from './lzw-decoder.ts'
import { ACK, COMPRESS, ENCRYPT, ERR, PING, PUSH_PULL, USER } from './message-type.ts'
import type { PacketSecurity } from './packet-security.ts'
import { decodePing, PingView } from './ping.ts'
import { decodePushPullHeader, PushPullHeaderView } from './push-pull.ts'
import { Reader } from './reader.ts'
import type { RejectionReason } from './rejection.ts'
import { SnappyDecoder } from './snappy.ts'
import type { Span } from './span.ts'
import {
  FRAME_LENGTH,
  frameLength,
  type StreamMessage,
  type StreamProgress,
  type StreamRole,
  streamAdditional,
} from './stream.ts'
import { StreamBuffer } from './stream-buffer.ts'
import { refusals, StreamRejection } from './stream-refusal.ts'
import { decodeUserStreamHeader, UserStreamHeaderView } from './user.ts'

/** The longest message, compressed as badly as LZW can, to 12 bits for each byte, and its layers. */
const MAX_BYTES = limits.decompressedBytes * 1.5 + 64 * 1024
/** What a struct costs beside its bytes, in bytes. */
const STRUCT_WORK = 50

/** Reading goes on when more bytes have come, or at the next step. */
type Steps<Result> = Generator<'more' | 'busy', Result, undefined>

/**
 * Reads one message from the bytes of a stream as they come, in slices of work. The grammar is in
 * `stream-sealer.ts`.
 *
 * Memory, for n bytes that came: the buffer has at most 2n; decryption adds n; decompression adds
 * at most twice what came out of it. n is at most 20 MiB where it is encrypted and 60 MiB else,
 * what comes out of a compression at most 40 MiB; a length that is promised allocates nothing.
 * Before each step `needs` says how much that is, so that many streams can share a bound.
 */
export class StreamReader {
  failure: RejectionReason | undefined = undefined
  /** What Go would send back in an err message for this failure; undefined: nothing. */
  errReply: string | undefined = undefined
  /** The label that the stream was refused for. */
  otherLabel: Uint8Array | undefined = undefined
  message: StreamMessage | undefined = undefined
  private readonly security: PacketSecurity
  private readonly role: StreamRole
  private readonly arrived = new StreamBuffer(MAX_BYTES)
  private readonly steps = this.read()
  private readonly reader = new Reader()
  /** What a layer held; undefined while it is the arriving bytes that are read. */
  private inner: Uint8Array | undefined
  private position = 0
  /** Of what is encrypted, as soon as its frame says it. */
  private sealedLength = 0
  private decoder: LzwDecoder | SnappyDecoder | undefined
  private budget = 0
  private hasEnded = false

  constructor(security: PacketSecurity, role: StreamRole) {
    this.security = security
    this.role = role
  }

  /** Takes over the next bytes: the caller does not write to them any more. */
  push(chunk: Uint8Array): void {
    const isOver = this.message !== undefined || this.failure !== undefined
    if (chunk.length > 0 && !isOver && !this.isComplete) this.arrived.push(chunk)
  }

  /** The peer ended its side: what is missing now will not come. */
  end(): void {
    this.hasEnded = true
  }

  /** The most that it holds until the end of a step with so many bytes. */
  needs(maxBytes: number): number {
    const arrived = this.inner?.length ?? this.arrived.needs
    // The text is only made when all has come, and is as long.
    return Math.max(arrived, 2 * this.sealedLength) + (this.decoder?.needs(maxBytes) ?? 0)
  }

  /**
   * Works on up to about `maxBytes` of what came, and says what it needs next. Never throws.
   * 65,536 take a millisecond or two; decrypting 20 MiB in one go takes some fifteen.
   */
  step(maxBytes: number): StreamProgress {
    this.budget = Math.max(1, maxBytes)
    this.arrived.join()
    try {
      const { done, value } = this.steps.next()
      if (done !== true) return value
    } catch (error) {
      if (!(error instanceof StreamRejection)) throw error
      this.failure = this.arrived.overflow ? 'too-large' : error.reason
      if (this.role === 'request') this.errReply = error.reply
      this.sealedLength = 0
      this.arrived.release()
    }
    return this.failure === undefined ? 'done' : 'rejected'
  }

  private *read(): Steps<void> {
    const { keyring = new Keyring(), verifyIncoming } = this.security
    if (this.role === 'request') yield* this.takeOffLabel()
    while (this.position >= this.arrived.length) yield this.more()
    let type = this.arrived.bytes[this.position]
    if (type === ENCRYPT && keyring.size === 0) throw yield* this.mismatch('no-key', refusals.noKey)
    if (type !== ENCRYPT && keyring.size > 0 && verifyIncoming) {
      throw yield* this.mismatch('plaintext', refusals.plaintext)
    }
    this.position++
    if (type === ENCRYPT) type = yield* this.decrypt(keyring)
    if (type === COMPRESS) type = yield* this.expand()
    this.message = yield* this.readMessage(type)
  }

  private *takeOffLabel(): Steps<void> {
    for (;;) {
      const { bytes, length } = this.arrived
      const result = checkLabel(bytes, 0, length, this.security)
      if (typeof result === 'number') {
        this.position = result
        return
      }
      if (result === 'label-mismatch' || result === 'label-unexpected') {
        this.otherLabel = readLabel(bytes)
      }
      if (result === 'label-missing') throw yield* this.mismatch(result)
      if (result !== 'empty' && result !== 'truncated') throw new StreamRejection(result)
      if (result === 'truncated' && this.hasEnded) throw new StreamRejection('label-malformed')
      yield this.more()
    }
  }

  /** The rejection of a stream that lacks our key or label. Only a member's stream gets that reason. */
  private *mismatch(reason: RejectionReason, reply?: string): Steps<StreamRejection> {
    const { arrived, position } = this
    while (arrived.length < position + SIGNATURE_LENGTH && !this.isComplete) yield 'more'
    const isMember = beginsLikeStream(arrived.bytes, position, arrived.length)
    return new StreamRejection(isMember ? reason : 'unknown-type', reply)
  }

  /** Returns the type of what was encrypted. */
  private *decrypt(keyring: Keyring): Steps<number> {
    const { arrived, position } = this
    const start = position - 1 + FRAME_LENGTH
    while (arrived.length < start) yield this.more()
    const length = frameLength(arrived.bytes, position - 1)
    if (length > limits.encryptedStreamBytes) {
      throw new StreamRejection('too-large', refusals.sealedTooLarge(length))
    }
    this.sealedLength = length
    arrived.expected = start + length
    while (arrived.length < start + length) yield this.more()
    const sealed = arrived.bytes.subarray(start, start + length)
    const text = decrypt(keyring, sealed, streamAdditional(length, this.security.label))
    if (typeof text === 'string') throw new StreamRejection(text, refusals.sealed(text, sealed))
    this.sealedLength = 0
    this.budget -= length
    return this.enter(text)
  }

  /** Returns the type of what was compressed. */
  private *expand(): Steps<number> {
    const view = new CompressView()
    yield* this.struct(decodeCompress, view, refusals.malformedCompress)
    const { algorithm, buffer } = view
    if (algorithm === LZW) return yield* this.expandLzw(buffer)
    if (algorithm === SNAPPY) return yield* this.expandSnappy(buffer)
    throw new StreamRejection('compression', refusals.algorithm(algorithm))
  }

  private *expandSnappy(buffer: Span): Steps<number> {
    const decoder = new SnappyDecoder(buffer.view(), limits.decompressedBytes)
    this.decoder = decoder
    let content: Uint8Array | RejectionReason | undefined
    while (content === undefined) {
      // Pausing first lets the caller reserve the memory before it is allocated.
      yield 'busy'
      content = decoder.step(this.budget)
    }
    this.decoder = undefined
    if (typeof content === 'string') throw new StreamRejection(content)
    return this.enter(content, refusals.expandedEmpty)
  }

  private *expandLzw(buffer: Span): Steps<number> {
    const decoder = new LzwDecoder(limits.decompressedBytes)
    this.decoder = decoder
    for (let at = buffer.start; !decoder.finished; ) {
      if (this.budget <= 0) yield 'busy'
      const before = at + decoder.length
      at = decoder.decode(buffer.bytes, at, Math.min(buffer.end, at + this.budget), this.budget)
      this.budget -= at + decoder.length - before
      const { failure } = decoder
      if (failure === 'too-large') throw new StreamRejection(failure, refusals.expandedTooLarge)
      if (failure !== undefined) throw new StreamRejection(failure, refusals.invalidCode)
      if (at === buffer.end && !decoder.finished) {
        throw new StreamRejection('compression', refusals.unfinished)
      }
    }
    this.decoder = undefined
    return this.enter(decoder.output(), refusals.expandedEmpty)
  }

  /** Goes on with what a layer held. Returns its type byte. */
  private enter(inner: Uint8Array, replyToNothing?: string): number {
    if (inner.length === 0) throw new StreamRejection('empty', replyToNothing)
    this.inner = inner
    this.position = 1
    this.arrived.release()
    return inner[0]
  }

  private *readMessage(type: number): Steps<StreamMessage> {
    let start = this.position
    let tail = 0
    let sender: Uint8Array | undefined
    if (type === PUSH_PULL) {
      const header = yield* this.struct(decodePushPullHeader, new PushPullHeaderView())
      const node = new AliveView()
      for (let left = header.nodes; left > 0; left--) {
        if (this.budget <= 0) yield 'busy'
        while (!this.take(decodeAlive, node)) yield this.more()
      }
      tail = header.userStateLength
    } else if (type === USER && this.role === 'request') {
      const header = yield* this.struct(decodeUserStreamHeader, new UserStreamHeaderView())
      if (header.sender.length > limits.nameBytes) throw new StreamRejection('malformed')
      if (header.sender.length > 0) sender = header.sender.copy()
      tail = header.length
      start = this.position
    } else if (type === PING && this.role === 'request') {
      yield* this.struct(decodePing, new PingView())
    } else if (type === ACK && this.role === 'reply') {
      yield* this.struct(decodeAck, new AckView())
    } else if (type === ERR && this.role === 'reply') {
      yield* this.struct(decodeErr, new ErrView())
    } else
      throw new StreamRejection(type === COMPRESS || type === ENCRYPT ? 'nested' : 'unknown-type')
    const end = this.position + tail
    while (end > this.length) yield this.more()
    return { type, bytes: this.bytes, start, end, sender }
  }

  private *struct<View>(decode: Decode<View>, view: View, reply?: Reply): Steps<View> {
    while (!this.take(decode, view, reply)) yield this.more()
    return view
  }

  /**
   * Reads the struct at the position. False: it has not all come. It is then read again from its
   * beginning, which costs little, since a struct has few values.
   */
  private take<View>(decode: Decode<View>, view: View, reply?: Reply): boolean {
    const { reader, position } = this
    reader.reset(this.bytes, position, this.length)
    if (decode(reader, view)) {
      this.position = reader.position
      this.budget -= this.position - position + STRUCT_WORK
      return true
    }
    const { failure = 'malformed', failureOffset } = reader
    if (failure !== 'truncated') throw new StreamRejection(failure, reply?.(failureOffset, failure))
    return false
  }

  /** To be yielded where bytes are missing. */
  private more(): 'more' {
    if (!this.isComplete) return 'more'
    throw new StreamRejection(this.length === 0 ? 'empty' : 'truncated')
  }

  /** What came is all there will be. */
  private get isComplete(): boolean {
    return this.hasEnded || this.arrived.overflow || this.inner !== undefined
  }

  private get bytes(): Uint8Array {
    return this.inner ?? this.arrived.bytes
  }

  private get length(): number {
    return this.inner?.length ?? this.arrived.length
  }
}

type Decode<View> = (reader: Reader, view: View) => boolean
/** What Go would send back. */
type Reply = (offset: number, reason: RejectionReason) => string
