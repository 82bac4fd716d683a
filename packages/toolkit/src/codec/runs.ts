import { Buffer } from 'node:buffer'
import { linkLimits, type Messages } from '@hearsay/memberlist/links'
import { ByteWriter } from '@hearsay/memberlist/wire'
import { BYTES, BYTES_LIST, JSON_VALUES, MARKED_JSON, type Piece } from './values.ts'

/**
 * Builds a run: consecutive messages with the same encoding (`form`) that are sent and decoded as
 * one batch.
 */
export class RunBuilder implements Messages {
  form = JSON_VALUES
  count = 0
  /**
   * The encoded batch, which is complete only after `finish`. Until then, a batch of byte arrays
   * has only its first message here.
   */
  data: Uint8Array | string = ''
  /** Collects the messages of a batch of byte arrays, once there is more than one. */
  private list: ByteWriter | undefined

  get isFull(): boolean {
    const { length } = this.list ?? this.data
    return length >= linkLimits.runBytes || this.form === MARKED_JSON
  }

  /**
   * Whether the message can be added to this batch. A large message gets a batch of its own.
   * Together with other messages, it could exceed the size limit of a frame.
   */
  takes(piece: Piece): boolean {
    const { length } = 'text' in piece ? piece.text : piece.data
    return piece.form === this.form && length < linkLimits.runBytes
  }

  /**
   * Appends a message. A byte array is copied, unless it is large enough to fill a batch on its
   * own. In that case the caller must send the batch immediately, before the application can change
   * the array.
   */
  add(piece: Piece): void {
    const { data } = this
    if (typeof data !== 'string') {
      this.list ??= new ByteWriter().bytes(data)
      if ('data' in piece) this.list.bytes(piece.data)
    } else if ('text' in piece) this.data = data + (this.count === 0 ? '[' : ',') + piece.text
    else this.data = piece.form === BYTES && !fillsRun(piece) ? Buffer.from(piece.data) : piece.data
    this.form = piece.form
    this.count++
  }

  finish(): void {
    if (typeof this.data === 'string') this.data += ']'
    else if (this.list !== undefined) {
      this.form = BYTES_LIST
      this.data = this.list.take()
    }
  }
}

/** Whether the message is a byte array so large that `RunBuilder.add` uses it without copying. */
export function fillsRun(piece: Piece): boolean {
  return piece.form === BYTES && piece.data.length >= linkLimits.runBytes
}
