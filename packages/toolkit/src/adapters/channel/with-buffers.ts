/**
 * Replaces every `Uint8Array` in the value with a `Buffer`, in place, because the adapted libraries
 * expect Buffers.
 */
export function withBuffers<Value extends object>(value: Value): Value {
  for (const [key, each] of Object.entries(value) as [keyof Value, unknown][]) {
    if (each instanceof Uint8Array) {
      value[key] = Buffer.from(each.buffer, each.byteOffset, each.length) as Value[keyof Value]
    } else if (typeof each === 'object' && each !== null) withBuffers(each)
  }
  return value
}
