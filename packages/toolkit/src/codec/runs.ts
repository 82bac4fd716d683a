import { Buffer } from 'node:buffer'
import { linkLimits, type Messages, type Publication } from '@hearsay/memberlist/links'
import { ByteWriter } from '@hearsay/memberlist/wire'
import {
  BYTES,
  BYTES_LIST,
  decodeValues,
  encodeOne,
  JSON_VALUES,
  MARKED_JSON,
  type Piece,
} from './values.ts'

/**
 * Builds a run: consecutive messages with the same encoding (`form`) that are sent and decoded as
 * one batch.
 */
export class RunBuilder implements Messages {
  form = JSON_VALUES
  count = 0
  /**
   * The encoded run, which is complete only after `finish`. Until then, a run of byte arrays has
   * only its first message here.
   */
  data: Uint8Array | string = ''
  unbatch: Publication['unbatch']
  /** Collects the run's byte arrays as soon as there is more than one. */
  private list: ByteWriter | undefined

  get isFull(): boolean {
    const { length } = this.list ?? this.data
    return length >= linkLimits.runBytes || this.form === MARKED_JSON
  }

  /**
   * Whether the message can be added to this batch. A large message gets its own batch, because the
   * maximum frame is only slightly larger than the maximum message.
   */
  takes(piece: Piece): boolean {
    const { length } = 'text' in piece ? piece.text : piece.data
    return piece.form === this.form && length < linkLimits.runBytes
  }

  /**
   * Appends a message. The application's bytes are copied, unless they fill the run on their own.
   * In that case the caller must send the run immediately.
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
    if (this.form > MARKED_JSON) this.unbatch = unbatch
  }
}

/** Whether the message is a byte array so large that `RunBuilder.add` uses it without copying. */
export function fillsRun(piece: Piece): boolean {
  return piece.form === BYTES && piece.data.length >= linkLimits.runBytes
}

/**
 * Splits a run into single messages, for peers on link protocol version 1, which batches only plain
 * JSON.
 */
function unbatch({ count, form, data }: Messages): ReturnType<typeof encodeOne>[] {
  return (decodeValues({ count, form, data }) ?? []).map(encodeOne)
}
