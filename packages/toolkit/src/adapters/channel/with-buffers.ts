/** In place: bytes arrive as `Uint8Array`, but host packages expect each as a `Buffer`. */
export function withBuffers<Value extends object>(value: Value): Value {
  for (const [key, each] of Object.entries(value) as [keyof Value, unknown][]) {
    if (each instanceof Uint8Array) {
      value[key] = Buffer.from(each.buffer, each.byteOffset, each.length) as Value[keyof Value]
    } else if (typeof each === 'object' && each !== null) withBuffers(each)
  }
  return value
}
