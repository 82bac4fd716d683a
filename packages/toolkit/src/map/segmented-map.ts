const SEGMENT_ENTRIES = 2 ** 17
/** Every lookup may try every segment, so the last of this many grows without a limit. */
const MAX_SEGMENTS = 32

/**
 * A Map, in insertion order, that is split into segments. A single Map rehashes all its entries when
 * it grows, which blocks the event loop for too long with a million of them.
 */
export class SegmentedMap<Value> {
  size = 0
  private segments: Map<string, Value>[] = []

  has(key: string): boolean {
    return this.segmentOf(key) !== undefined
  }

  get(key: string): Value | undefined {
    return this.segmentOf(key)?.get(key)
  }

  set(key: string, value: Value): void {
    const segment = this.segmentOf(key)
    if (segment === undefined) this.add(key, value)
    else segment.set(key, value)
  }

  /** Sets a key that is known to be absent, which saves a lookup in every segment. */
  add(key: string, value: Value): void {
    this.openSegment().set(key, value)
    this.size++
  }

  delete(key: string): boolean {
    const segment = this.segmentOf(key)
    if (segment === undefined) return false
    segment.delete(key)
    this.size--
    // A new array leaves running iterations undisturbed.
    if (segment.size === 0) this.segments = this.segments.filter((each) => each !== segment)
    return true
  }

  *keys(): Generator<string> {
    for (const segment of this.segments) yield* segment.keys()
  }

  private segmentOf(key: string): Map<string, Value> | undefined {
    for (const segment of this.segments) if (segment.has(key)) return segment
    return undefined
  }

  private openSegment(): Map<string, Value> {
    const { segments } = this
    const last = segments.at(-1)
    if (last && (last.size < SEGMENT_ENTRIES || segments.length >= MAX_SEGMENTS)) return last
    const segment = new Map<string, Value>()
    segments.push(segment)
    return segment
  }
}
