import { shown, withInherited } from '@hearsay/memberlist/internal'
import { calls } from '../common/calls.generated.ts'
import { checkTiming } from '../common/checks.ts'
import { checkEvent, Emitter, type ListenerOptions, listen, type Stop } from '../common/emitter.ts'
import { HearsayError } from '../common/errors.ts'
import type { Slices } from '../node/load/slices.ts'
import { type MapIndex, prefixOf } from './map-index.ts'
import { encodeStored } from './stored-value.ts'

const DELETE_OPTIONS = ['acks', 'timeoutMs']
const SET_OPTIONS = ['ttlMs', ...DELETE_OPTIONS]

export interface MapChange<Value> {
  readonly key: string
  /** Undefined if the key was deleted or expired. */
  readonly value: Value | undefined
}

export interface DeleteOptions {
  /**
   * The call rejects with ERR_TIMEOUT unless this many other processes confirm the write. With 0,
   * it does not wait. By default, it waits for one other process, and only warns if none confirms.
   */
  readonly acks?: number | undefined
  /** How long to wait for other processes. Default 5,000 with `acks`, else 1,000; at most 30,000. */
  readonly timeoutMs?: number | undefined
}

export interface SetOptions extends DeleteOptions {
  /** The time after which the key expires in every process. Default: 0, which means never. */
  readonly ttlMs?: number | undefined
}

export interface MapHost {
  readonly index: Pick<MapIndex, 'get' | 'keysOf'>
  readonly slices: Slices
  /** Writes a value and replicates it to all processes. An undefined value deletes the key. */
  write(key: string, value: Uint8Array | undefined, options: SetOptions): Promise<void>
  /** Called when a listener is added. */
  used(): void
  failed(error: unknown): void
}

/**
 * Shared state that every process has in memory. Any process can write it. If two write the same
 * key at the same time, the later value wins everywhere.
 */
export class ReplicatedMap<Value = unknown> {
  readonly name: string
  private readonly prefix: string
  private readonly host: MapHost
  private readonly changes: Emitter<[change: MapChange<Value>]>

  static {
    calls.guard('ReplicatedMap', ReplicatedMap.prototype)
  }

  constructor(name: string, host: MapHost) {
    this.name = name
    this.prefix = prefixOf(name)
    this.host = host
    this.changes = new Emitter((error) => host.failed(error), host.slices)
  }

  get size(): number {
    return this.host.index.keysOf(this.prefix)?.size ?? 0
  }

  /**
   * Returns the key's value. The object is shared with the map, so do not modify it. Call `set`
   * with a new value instead.
   */
  get(key: string): Value | undefined {
    return this.host.index.get(this.prefix, key) as Value | undefined
  }

  has(key: string): boolean {
    return this.host.index.keysOf(this.prefix)?.has(key) ?? false
  }

  *keys(): IterableIterator<string> {
    yield* this.host.index.keysOf(this.prefix)?.keys() ?? []
  }

  *values(): IterableIterator<Value> {
    for (const key of this.keys()) yield this.get(key) as Value
  }

  *entries(): IterableIterator<[string, Value]> {
    for (const key of this.keys()) yield [key, this.get(key) as Value]
  }

  [Symbol.iterator](): IterableIterator<[string, Value]> {
    return this.entries()
  }

  /**
   * Sets a key. The write takes effect in this process immediately. Without `acks`, the promise
   * resolves when one other process has the value too, or after a second with a warning. It does
   * not wait if there is no other process, or if too many writes are waiting already.
   * @throws HearsayError ERR_TIMEOUT if fewer than `acks` processes confirm. The write is not
   * undone and may still spread. After ERR_DATA, ERR_TOO_LARGE, ERR_CONFIG, ERR_OVERLOAD and
   * ERR_CLOSED, nothing has changed.
   */
  async set(key: string, value: Value, options: SetOptions = {}): Promise<void> {
    const copy = withInherited(options, SET_OPTIONS)
    checkTiming('set', copy)
    await this.host.write(checkedKey(key), encodeStored(value), copy)
  }

  /**
   * Deletes a key, and waits for confirmation as `set` does. Resolves with whether the key existed
   * in this process.
   */
  async delete(key: string, options: DeleteOptions = {}): Promise<boolean> {
    const copy = withInherited(options, DELETE_OPTIONS)
    checkTiming('delete', copy)
    const wasHere = this.has(key)
    await this.host.write(checkedKey(key), undefined, copy)
    return wasHere
  }

  /**
   * Calls the listener for changes made by any process, including this one. A listener that falls
   * far behind gets only the latest value of each key.
   */
  on(
    event: 'change',
    listener: (change: MapChange<Value>) => unknown,
    options?: ListenerOptions,
  ): Stop {
    checkEvent(event, 'change')
    const stop = listen(() => this.changes.add(listener), options)
    this.host.used()
    return stop
  }

  /** @internal Whether the map has any listeners. */
  get isInUse(): boolean {
    return this.changes.size > 0
  }

  /** @internal */
  emit(change: MapChange<Value>): void {
    this.changes.emit(change)
  }
}

function checkedKey(key: unknown): string {
  if (typeof key === 'string' && key.isWellFormed()) return key
  throw new HearsayError('ERR_CONFIG', `A key must be text, not: ${shown(key)}`)
}
