import { Buffer } from 'node:buffer'
import { expect, test } from 'vitest'
import type { EncodedBatch, ReplicaBatch } from '../../src/replica/batches.ts'
import type { Instant, SendToken } from '../../src/replica/effects.ts'
import { decodeMeta } from '../../src/replica/meta.ts'
import { Replica } from '../../src/replica/replica.ts'
import { defaultKvSettings } from '../../src/settings.ts'
import { decodeMessage } from '../../src/wire/message.ts'
import { decodeRecord } from '../../src/wire/write.ts'

const options = { ttlMs: 0, acks: 0, isTraced: false }
const text = (value: string): Uint8Array => new TextEncoder().encode(value)

/**
 * A replica whose disk the test controls. Its pushes are dropped, so it replicates only by
 * comparisons.
 */
class Member {
  readonly name: string
  readonly sent: Uint8Array[] = []
  readonly stored: EncodedBatch[]
  readonly replica: Replica

  constructor(name: string, stored: EncodedBatch[] = []) {
    this.name = name
    this.stored = stored
    const meta = new Map(stored.flatMap((batch) => batch.meta))
    const effects = {
      send: (_to: string, bytes: Uint8Array, token?: SendToken) => {
        const decoded = decodeMessage(bytes)
        const isPush = !('refusal' in decoded) && decoded.message.type === 'push'
        if (!isPush) this.sent.push(bytes)
        if (token) this.finished.push(token)
      },
      setTimer: () => undefined,
      saveSoon: () => undefined,
      emit: () => undefined,
    }
    const random = (below: number) => (below > 2 ** 20 ? name.length + stored.length : 0)
    this.replica = new Replica(
      { settings: defaultKvSettings, effects, random },
      decodeMeta((record) => meta.get(record)),
    )
    const records = new Map(
      stored.flatMap(({ entries }) =>
        entries.map(({ key, record }) => [Buffer.from(key).toString(), record] as const),
      ),
    )
    const entries = [...records.values()].map((record) => record && decodeRecord(record))
    this.replica.restore(
      { now: 0, wallMs: 1_000_000 },
      entries.filter((entry) => entry !== undefined),
    )
  }

  readonly finished: SendToken[] = []

  /** Takes the next batch, which is then in flight to the disk. */
  take(): { batch: ReplicaBatch; encoded: EncodedBatch } {
    const batch = this.replica.batches.take()
    return { batch, encoded: this.replica.batches.encode(batch) }
  }

  save(at: Instant, { batch, encoded } = this.take()): void {
    this.stored.push(encoded)
    this.replica.saved(at, batch)
  }
}

test('an acknowledged write still reaches a peer when a newer write replaces it in memory and is then lost in a crash', () => {
  let now = 0
  const at = (): Instant => ({ now, wallMs: 1_000_000 + now })
  let one = new Member('one')
  const two = new Member('two')
  /**
   * Runs one round of both replicas and delivers their messages. Only the second replica stores its
   * batch.
   */
  const round = () => {
    now += 250
    for (const member of [one, two]) member.replica.timerFired(at(), 'round')
    two.save(at())
    for (let hop = 0; hop < 6; hop++) {
      for (const [from, to] of [
        [one, two],
        [two, one],
      ] as const) {
        for (const bytes of from.sent.splice(0)) to.replica.message(at(), from.name, bytes)
        for (const token of from.finished.splice(0)) from.replica.sendFinished(at(), token)
      }
    }
  }
  const meet = () => {
    one.replica.start(at(), 'one')
    two.replica.start(at(), 'two')
    one.replica.memberUp(at(), 'two')
    two.replica.memberUp(at(), 'one')
  }
  meet()
  one.replica.write(at(), 'before', text('x'), options)
  one.save(at())
  one.replica.write(at(), 'key', text('acknowledged'), options)
  const acknowledged = one.take()
  // The second replica begins to compare while the write is only in memory.
  for (let each = 0; each < 3; each++) round()
  one.save(at(), acknowledged)
  // The comparison continues after the write has been replaced by a write that never reaches the
  // disk.
  one.replica.write(at(), 'key', text('undone'), options)
  one.take()
  for (let each = 0; each < 20; each++) round()

  two.replica.memberDown(at(), 'one')
  one = new Member('one', one.stored)
  meet()
  for (let each = 0; each < 100; each++) {
    round()
    one.save(at())
  }
  const held = (member: Member) => member.replica.state.live('key', at().wallMs)?.value
  expect(held(one)).toEqual(Buffer.from('acknowledged'))
  expect(held(two)).toEqual(Buffer.from('acknowledged'))
})
