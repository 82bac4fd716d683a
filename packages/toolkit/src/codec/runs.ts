import { Buffer } from 'node:buffer'
import { linkLimits, type Publication } from '@hearsay/memberlist/internal'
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

/** Messages of one form, which are encoded, sent and decoded together. */
export class RunBuilder {
  private form = JSON_VALUES
  private count = 0
  private text = ''
  /** The data of the only message, until a second one turns it into a list. */
  private single: Uint8Array | undefined
  private list: ByteWriter | undefined

  get isFull(): boolean {
    const { length } = this.list ?? this.single ?? this.text
    return length >= linkLimits.runBytes || this.form === MARKED_JSON
  }

  takes(piece: Piece): boolean {
    return piece.form === this.form
  }

  /** Copies the application's bytes, unless they fill the run: then it must be sent at once. */
  add(piece: Piece): void {
    if ('text' in piece) this.text += (this.count === 0 ? '[' : ',') + piece.text
    else if (this.single === undefined) {
      this.single = piece.form === BYTES && !fillsRun(piece) ? Buffer.from(piece.data) : piece.data
    } else {
      this.list ??= new ByteWriter().bytes(this.single)
      this.list.bytes(piece.data)
    }
    this.form = piece.form
    this.count++
  }

  finish(): Publication {
    const form = this.list === undefined ? this.form : BYTES_LIST
    const data = this.list?.take() ?? this.single ?? `${this.text}]`
    return { count: this.count, form, data, unbatch: form > MARKED_JSON ? unbatch : undefined }
  }
}

/** Whether these are bytes of the application that a run would use without a copy. */
export function fillsRun(piece: Piece): boolean {
  return piece.form === BYTES && piece.data.length >= linkLimits.runBytes
}

/** For peers that speak version 1 of the links, which has runs only of plain JSON. */
function unbatch(run: Publication): ReturnType<typeof encodeOne>[] {
  return (decodeValues(run) ?? []).map(encodeOne)
}
