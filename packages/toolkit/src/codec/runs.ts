import { Buffer } from 'node:buffer'
import { ByteWriter, type Publication } from '@hearsay/memberlist/internal'
import { BYTES, BYTES_LIST, decodeValues, encodeOne, JSON_VALUES, type Piece } from './values.ts'

/** Messages of one form, which are encoded, sent and decoded together. */
export class RunBuilder {
  readonly form: number
  private count = 0
  private text = ''
  private bytes: ByteWriter | undefined

  constructor(form: number) {
    this.form = form
  }

  /** In bytes, or in characters of JSON. */
  get size(): number {
    return this.bytes?.length ?? this.text.length
  }

  /** Copies the piece, which must be text or `BYTES`. */
  add(piece: Piece): void {
    if ('text' in piece) this.text += (this.count === 0 ? '[' : ',') + piece.text
    else {
      this.bytes ??= new ByteWriter(piece.data.length + 8)
      this.bytes.bytes(piece.data)
    }
    this.count++
  }

  finish(): Publication {
    const { count, form } = this
    return {
      count,
      form: form === BYTES ? BYTES_LIST : form,
      data: this.bytes?.take() ?? Buffer.from(`${this.text}]`),
      unbatch: form === JSON_VALUES ? undefined : unbatch,
    }
  }
}

/** For peers that speak version 1 of the links, which has runs only of plain JSON. */
function unbatch(run: Publication): ReturnType<typeof encodeOne>[] {
  return (decodeValues(run) ?? []).map(encodeOne)
}
