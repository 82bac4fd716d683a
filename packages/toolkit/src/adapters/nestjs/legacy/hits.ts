import type { HearsayError } from '../../../common/errors.ts'
import { list, number, text, tuple } from '../../../common/shapes.ts'
import { within } from '../../../common/timing.ts'
import type { Legacy } from '../../../limiter/owned/kind.ts'
import type { OwnedState } from '../../../limiter/owned/owned-state.ts'
import type { Copy, Hit, HitLog, Recorded } from '../hit-log.ts'
import type { Row } from '../throttler-wire.ts'

const HIT = 'hearsay:throttler:hit'
const FETCH = 'hearsay:throttler:fetch'
const STORE = 'hearsay:throttler:store'
const isHit = tuple(text, number, number, number)
const areRows = list(isRow)

/**
 * The throttler protocol of release 0.3, which sends JSON rows.
 *
 * That release adds received hits to its own, even if it already has them. To avoid counting a hit
 * twice, we remove an entry from our log before we send it.
 *
 * Release 0.3 and this release report a finished handover of keys in different ways. Neither side
 * learns that the other has finished, so both keep asking each other for keys.
 */
export function legacyHits(
  state: OwnedState<Hit, Recorded, Copy>,
  log: HitLog,
): Legacy<Hit, Recorded, Copy> {
  const { node } = state
  const { requests } = node
  const remove = (key: string): Row[] => {
    const copy = log.copy(key)
    log.entries.delete(key)
    return copy ? [[key, copy.resetsMs, copy.blockedMs, ...copy.hitsMs]] : []
  }
  const add = (rows: readonly Row[]): void => {
    for (const [key, resetsMs, blockedMs, ...more] of rows) {
      const { version = 0, hitsMs = [] } = log.copy(key) ?? {}
      const all = hitsMs.concat(more).sort((one, other) => one - other)
      log.merge({ key, version: version + 1 + more.length, resetsMs, blockedMs, hitsMs: all })
    }
    state.handover.check(rows.map(([key]) => ({ key })))
  }
  const addFetched = (rows: unknown): void => (areRows(rows) ? add(rows) : node.countMalformed())
  requests.handle(HIT, isHit, async ([key, ttlMs, limit, blockMs]) => {
    const [{ reserved: _, lastsMs: __, ...record }] = await state.forward([
      { key, ttlMs, limit, blockMs, reserve: 0 },
    ])
    return record
  })
  requests.handle(FETCH, text, remove)
  requests.handle(STORE, areRows, add)
  return {
    count(member, hits, timeoutMs) {
      const ask = ({ key, ttlMs, limit, blockMs }: Hit) =>
        requests.request(member, HIT, [key, ttlMs, limit, blockMs], { timeoutMs })
      return Promise.all(hits.map(ask) as Promise<Recorded>[]).catch(() => undefined)
    },
    fetch(member, keys, timeoutMs) {
      // The peer deletes the hits when it replies, so add them to our log even if the reply arrives
      // after the timeout.
      const answers = keys.map((key) => requests.request(member, FETCH, key).then(addFetched))
      return within(node.clock, timeoutMs, Promise.allSettled(answers))
    },
    async store(member, copies, timeoutMs) {
      const rows = copies.flatMap(({ key }) => remove(key))
      try {
        await requests.request(member, STORE, rows, { timeoutMs })
        return true
      } catch (error) {
        // Put the hits back into our log only if the peer certainly did not get them. Counting them
        // twice could block an innocent client.
        if (!(error as HearsayError).mayHaveRun) add(rows)
        return false
      }
    },
  }
}

function isRow(row: unknown): row is Row {
  if (!Array.isArray(row) || row.length < 3) return false
  return row.every((each, at) => (at === 0 ? typeof each === 'string' : Number.isFinite(each)))
}
