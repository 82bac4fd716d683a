const SEGMENT_ENTRIES = 2 ** 17
/**
 * A lookup may try every segment, so their number is limited. The last segment grows without limit.
 */
const MAX_SEGMENTS = 32

/**
 * A Map, in insertion order, that is split into segments. A single Map rehashes all its entries when
 * it grows, which blocks the event loop for too long with a million of them.
 */
export class SegmentedMap<Key, Value> {
  size = 0
  private segments: Map<Key, Value>[] = []

  has(key: Key): boolean {
    return this.segmentOf(key) !== undefined
  }

  get(key: Key): Value | undefined {
    for (const segment of this.segments) {
      const value = segment.get(key)
      if (value !== undefined) return value
    }
    return undefined
  }

  set(key: Key, value: Value): void {
    const segment = this.segmentOf(key)
    if (segment === undefined) this.add(key, value)
    else segment.set(key, value)
  }

  /** Sets a key that is known to be absent, which saves a lookup in every segment. */
  add(key: Key, value: Value): void {
    this.openSegment().set(key, value)
    this.size++
  }

  delete(key: Key): boolean {
    const segment = this.segmentOf(key)
    if (segment === undefined) return false
    segment.delete(key)
    this.size--
    // Replace the array instead of changing it, because an iterator may be using it.
    if (segment.size === 0) this.segments = this.segments.filter((each) => each !== segment)
    return true
  }

  *keys(): Generator<Key, undefined> {
    for (const segment of this.segments) yield* segment.keys()
  }

  *values(): Generator<Value, undefined> {
    for (const segment of this.segments) yield* segment.values()
  }

  private segmentOf(key: Key): Map<Key, Value> | undefined {
    for (const segment of this.segments) if (segment.has(key)) return segment
    return undefined
  }

  private openSegment(): Map<Key, Value> {
    const { segments } = this
    const last = segments.at(-1)
    if (last && (last.size < SEGMENT_ENTRIES || segments.length >= MAX_SEGMENTS)) return last
    const segment = new Map<Key, Value>()
    segments.push(segment)
    return segment
  }
}
