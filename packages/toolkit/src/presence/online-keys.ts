export interface Online<Meta> {
  readonly key: string
  /** One for each `track` of this key, at any process. */
  readonly metas: readonly Meta[]
}

interface Tracked<Meta> {
  /** By the process and call that track it. */
  readonly metas: Map<string, Meta>
  /** The metadata that is shown during the grace period, when nobody tracks the key. */
  last: Meta
}

/** The keys that are online in one presence, and the calls of `track` that keep them there. */
export class OnlineKeys<Meta = unknown> {
  private readonly byKey = new Map<string, Tracked<Meta>>()

  get size(): number {
    return this.byKey.size
  }

  keys(): Iterable<string> {
    return this.byKey.keys()
  }

  list(): Online<Meta>[] {
    const all: Online<Meta>[] = []
    this.byKey.forEach(({ metas, last }, key) => {
      all.push({ key, metas: metas.size > 0 ? [...metas.values()] : [last] })
    })
    return all
  }

  /** Returns whether the key is new. `by` identifies the call. */
  track(key: string, by: string, meta: Meta): boolean {
    const known = this.byKey.get(key)
    if (known === undefined) {
      this.byKey.set(key, { metas: new Map<string, Meta>().set(by, meta), last: meta })
      return true
    }
    known.metas.set(by, meta)
    known.last = meta
    return false
  }

  /** Returns whether that was the key's last call. The key stays until it is deleted. */
  untrack(key: string, by: string): boolean {
    const known = this.byKey.get(key)
    return known?.metas.delete(by) === true && known.metas.size === 0
  }

  delete(key: string): void {
    this.byKey.delete(key)
  }
}
