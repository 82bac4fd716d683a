import { checkOptionsOf } from '../common/checks.ts'
import { checkEvent, Emitter, type Stop, stopOf } from '../common/emitter.ts'
import { encodeStored } from './stored-value.ts'

export interface MapChange<Value> {
  readonly key: string
  /** Undefined if the key was deleted or expired. */
  readonly value: Value | undefined
}

export interface SetOptions {
  /** After this time the key expires everywhere. Default: never. */
  readonly ttlMs?: number
}

/** Writes a value for all processes. Undefined deletes the key. */
export type WriteMap = (
  map: string,
  key: string,
  value: Uint8Array | undefined,
  options: SetOptions,
) => Promise<void>

/**
 * Shared state that every process has in memory. Any process can write it. If two write the same
 * key at the same time, the later value wins everywhere.
 */
export class ReplicatedMap<Value = unknown> {
  readonly name: string
  private readonly held = new Map<string, Value>()
  private readonly write: WriteMap
  private readonly used: () => void
  private readonly changes: Emitter<[change: MapChange<Value>]>

  /** @param used called when somebody listens from now on */
  constructor(name: string, write: WriteMap, used: () => void, failed: (error: unknown) => void) {
    this.name = name
    this.write = write
    this.used = used
    this.changes = new Emitter(failed)
  }

  get size(): number {
    return this.held.size
  }

  /** The value belongs to the map. Do not change it, but `set` a new one. */
  get(key: string): Value | undefined {
    return this.held.get(key)
  }

  has(key: string): boolean {
    return this.held.has(key)
  }

  entries(): IterableIterator<[string, Value]> {
    return this.held.entries()
  }

  [Symbol.iterator](): IterableIterator<[string, Value]> {
    return this.held.entries()
  }

  /**
   * Takes effect here at once. Resolves when another process has the value, too, or after a second.
   * @throws HearsayError ERR_DATA, ERR_TOO_LARGE, ERR_CONFIG, ERR_CLOSED. Nothing has changed then.
   */
  async set(key: string, value: Value, options: SetOptions = {}): Promise<void> {
    checkOptionsOf('set', options, 'ttlMs')
    await this.write(this.name, key, encodeStored(value), options)
  }

  /** Like `set`. Resolves with whether the key existed here. */
  async delete(key: string): Promise<boolean> {
    const wasHere = this.held.has(key)
    await this.write(this.name, key, undefined, {})
    return wasHere
  }

  /** Called for changes by any process, this one included. */
  on(event: 'change', listener: (change: MapChange<Value>) => unknown): Stop {
    checkEvent(event, 'change')
    const end = this.changes.add(listener)
    this.used()
    return stopOf(end)
  }

  /** @internal It has something, or somebody listens. */
  get isInUse(): boolean {
    return this.held.size + this.changes.size > 0
  }

  /** @internal Returns what tells the listeners; undefined: nothing changed. */
  changed(key: string, value: Value | undefined): (() => void) | undefined {
    if (value === undefined) {
      if (!this.held.delete(key)) return undefined
    } else this.held.set(key, value)
    return () => {
      this.changes.emit({ key, value })
    }
  }
}
