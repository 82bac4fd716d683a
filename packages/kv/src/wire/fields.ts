import type { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'

/**
 * The encoder and decoder of one field. The result of `read` is valid only if the reader has not
 * failed.
 */
export interface Field<Value> {
  readonly write: (writer: ByteWriter, value: Value) => void
  readonly read: (reader: ByteReader) => Value
}

export type ValueOf<Of> = Of extends Field<infer Value> ? Value : never

export function uint(max = Number.MAX_SAFE_INTEGER): Field<number> {
  return { write: (writer, value) => writer.uint(value), read: (reader) => reader.uint(max) }
}

export function text(maxBytes: number): Field<string> {
  return { write: (writer, value) => writer.text(value), read: (reader) => reader.text(maxBytes) }
}

export const flag: Field<boolean> = {
  write: (writer, value) => writer.byte(value ? 1 : 0),
  read: (reader) => {
    const byte = reader.byte()
    if (byte > 1) reader.fail()
    return byte === 1
  },
}

export function times<Value>(count: number, { write, read }: Field<Value>): Field<Value[]> {
  return {
    write: (writer, values) => {
      for (const value of values) write(writer, value)
    },
    read: (reader) => Array.from({ length: count }, () => read(reader)),
  }
}

/**
 * A list, encoded as a count followed by the values. Each value takes at least `minBytes`, so
 * reading fails at once if the count is too large for the remaining bytes.
 */
export function list<Value>({ write, read }: Field<Value>, minBytes = 1): Field<Value[]> {
  return {
    write: (writer, values) => {
      writer.uint(values.length)
      for (const value of values) write(writer, value)
    },
    read: (reader) => {
      const count = reader.count(minBytes)
      const values: Value[] = []
      for (let index = 0; index < count && !reader.failed; index++) values.push(read(reader))
      return values
    },
  }
}

/** An optional field at the end of a message. */
export function optional<Value>({ write, read }: Field<Value>): Field<Value | undefined> {
  return {
    write: (writer, value) => {
      if (value !== undefined) write(writer, value)
    },
    read: (reader) => (reader.left > 0 ? read(reader) : undefined),
  }
}

export function record<Values extends object>(
  fields: {
    readonly [Name in keyof Values]: Field<Values[Name]>
  },
): Field<Values> {
  const names = Object.keys(fields) as (keyof Values)[]
  return {
    write: (writer, values) => {
      for (const name of names) fields[name].write(writer, values[name])
    },
    read: (reader) => {
      const values: Partial<Values> = {}
      for (const name of names) values[name] = fields[name].read(reader)
      return values as Values
    },
  }
}
