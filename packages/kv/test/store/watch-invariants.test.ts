// What must hold for every watcher, however slowly it reads:
//
//   whole      A snapshot that has begun is delivered up to its `last`, before any other change. It
//              has every key that existed throughout, once and in order.
//   gapless    After a snapshot or a cursor, a watcher gets exactly the later changes of its keys, in
//              order, or a reset. A cursor from the middle of a snapshot leads to a reset.
//   unharmed   A watcher is reset only if its own unread changes have exceeded a limit, or if the
//              backlogs of all watchers could not fit and it had a large one.
//   bounded    The backlogs never exceed their limit, and hold nothing once all watchers have read
//              their changes or were closed.
//   current    After the writes stop, each watcher's copy equals the store.
import * as fc from 'fast-check'
import { afterEach, expect, it } from 'vitest'
import { IS_ALL } from '../../../../test/support/variants.ts'
import { kvLimits } from '../../src/limits.ts'
import { openNativeStore } from '../../src/stores/native-store.ts'
import { cursorOf } from '../../src/watching/watcher.ts'

const usualLimits = { ...kvLimits }
afterEach(() => void Object.assign(kvLimits, usualLimits))

const SELECTIONS = [
  { prefix: '' },
  { prefix: 'a' },
  { prefix: 'a1' },
  { prefix: 'b' },
  { key: 'b0' },
]
const WATCHERS = 6
const MAX_VALUE_BYTES = 3_000
/** No change counts for more than this against the limit of the backlogs. */
const MAX_CHANGE_BYTES = MAX_VALUE_BYTES + 1_000

/** A program that keeps a copy of its keys, and checks each change against the store's history. */
class Client {
  copy = new Map()
  /** The index in `history` from which changes are due. Undefined while a reset is due. */
  place = undefined
  snapshot = undefined
  /** Whether a limit allows the next reset. */
  mayReset = true

  constructor(store, history, selection) {
    Object.assign(this, { store, history, selection })
    this.open('0')
  }

  open(since) {
    this.watch = this.store.watch({ ...this.selection, since })
    this.cursor = cursorOf(this.watch)
    this.ask = undefined
  }

  selects(key) {
    return key === this.selection.key || key.startsWith(this.selection.prefix ?? '\0')
  }

  get unread() {
    return this.history.slice(this.place ?? Infinity).filter(({ key }) => this.selects(key))
  }

  get stored() {
    const entries = this.store.list({ limit: 1_000 }).entries.filter(({ key }) => this.selects(key))
    return new Map(entries.map(({ key, version }) => [key, version]))
  }

  reconnect() {
    void this.watch.return()
    const { begin } = this.store.listeners.changes
    // The store keeps nothing for a closed watcher, so its cursor lasts only as long as the log.
    this.mayReset ||= this.place < begin
    if (this.snapshot !== undefined) Object.assign(this, { place: undefined, mayReset: true })
    this.snapshot = undefined
    this.open(this.cursor)
  }

  /** Handles one change. Returns false if the watcher has none, and leaves that read pending. */
  async read() {
    this.ask ??= this.watch.next()
    const { value: change } = await Promise.race([this.ask, Promise.resolve({})])
    if (change === undefined) return false
    this.ask = undefined
    this.cursor = change.cursor
    if (change.type === 'reset') this.beginSnapshot()
    else if (this.snapshot === undefined) this.follow(change)
    else this.load(change)
    if (change.last) this.endSnapshot()
    return true
  }

  beginSnapshot() {
    expect(this.snapshot, 'whole').toBeUndefined()
    expect(this.mayReset, 'unharmed').toBe(true)
    this.mayReset = false
    this.copy.clear()
    this.place = this.history.length
    this.snapshot = { lastKey: '', keys: [...this.stored.keys()] }
  }

  load({ type, key, version }) {
    expect(type, 'whole').toBe('put')
    expect(key > this.snapshot.lastKey, 'whole').toBe(true)
    this.snapshot.lastKey = key
    this.copy.set(key, version)
  }

  endSnapshot() {
    const deleted = this.unread.filter(({ type }) => type === 'delete').map(({ key }) => key)
    const missing = this.snapshot.keys.filter(
      (key) => !this.copy.has(key) && !deleted.includes(key),
    )
    expect(missing, 'whole').toEqual([])
    this.snapshot = undefined
  }

  follow({ type, key, version, value }) {
    const [due] = this.unread
    expect({ type, key, version, bytes: value?.length ?? 0 }, 'gapless').toEqual(due)
    this.place = this.history.indexOf(due) + 1
    if (type === 'put') this.copy.set(key, version)
    else this.copy.delete(key)
  }
}

function allowResets(clients) {
  const unread = clients.map((client) => client.unread)
  const isCrowded = unread.flat().length * MAX_CHANGE_BYTES > kvLimits.changeBytes
  for (const [index, own] of unread.entries()) {
    const ownBytes = own.reduce((sum, { bytes }) => sum + bytes, 0)
    const isLarge = own.length * MAX_CHANGE_BYTES > (0.75 * kvLimits.changeBytes) / WATCHERS
    clients[index].mayReset ||=
      own.length > kvLimits.changes || ownBytes > kvLimits.changeBytes || (isCrowded && isLarge)
  }
}

async function run({ limits, selections, steps }) {
  Object.assign(kvLimits, limits)
  await using store = await openNativeStore()
  const { backlogs } = store.listeners.changes
  const history = []
  const clients = selections.map((selection) => new Client(store, history, selection))
  const write = async (key, bytes) => {
    const isDelete = bytes === undefined
    const { version, existed } = await (isDelete
      ? store.delete(key)
      : store.put(key, new Uint8Array(bytes)))
    if (isDelete && !existed) return
    history.push({ type: isDelete ? 'delete' : 'put', key, version, bytes: bytes ?? 0 })
    for (const client of clients) if (client.ask !== undefined) await client.read()
    allowResets(clients)
    expect(backlogs.bytes, 'bounded').toBeLessThanOrEqual(kvLimits.changeBytes)
  }
  // The snapshots of these keys have several pages.
  for (let index = 0; index < 70; index++) await write(`a${index}`, 1)
  for (const step of steps) {
    const client = clients[step.watcher]
    if (step.do === 'reconnect') client.reconnect()
    for (let turn = 0; turn < step.count; turn++) {
      if (step.do === 'read' && !(await client.read())) break
      if (step.do === 'write') await write(`${step.group}${(step.from + turn) % 70}`, step.bytes)
    }
  }
  const [closed, ...others] = clients
  await closed.watch.return()
  for (const client of others) {
    while (await client.read());
    expect(client.unread, 'gapless').toEqual([])
    expect(client.copy, 'current').toEqual(client.stored)
  }
  expect(backlogs.bytes, 'bounded').toBe(0)
}

const watcher = fc.nat(WATCHERS - 1)
const writes = (groups, max) =>
  fc.record({
    do: fc.constant('write'),
    group: fc.constantFrom(...groups),
    from: fc.nat(69),
    count: fc.integer({ min: 1, max }),
    bytes: fc.constantFrom(undefined, 0, 8, MAX_VALUE_BYTES),
  })
const step = fc.oneof(
  { weight: 3, arbitrary: writes(['a', 'b'], 4) },
  { weight: 2, arbitrary: writes(['a', 'b', 'other', 'other'], 40) },
  {
    weight: 6,
    arbitrary: fc.record({ do: fc.constant('read'), watcher, count: fc.constantFrom(1, 31, 100) }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('reconnect'), watcher }) },
)
const scenario = fc.record({
  limits: fc.record({
    changes: fc.constantFrom(4, 16, 30),
    changeBytes: fc.constantFrom(10_000, 50_000, 1e9),
  }),
  selections: fc.array(fc.constantFrom(...SELECTIONS), {
    minLength: WATCHERS,
    maxLength: WATCHERS,
  }),
  steps: fc.array(step, { minLength: 20, maxLength: 80, size: 'max' }),
})

/** Set `KV_RUNS` and `KV_SEED` in the environment to try more or other random cases. */
const { KV_RUNS = IS_ALL ? 60 : 20, KV_SEED = 1 } = process.env

it('Watchers keep their invariants under random writes, reads and reconnections', {
  tags: 'simulation',
}, async () => {
  await fc.assert(fc.property(scenario, run), {
    numRuns: Number(KV_RUNS),
    seed: Number(KV_SEED),
  })
})
