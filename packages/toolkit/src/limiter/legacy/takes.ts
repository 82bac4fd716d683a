import { type Copy, type Counted, overwrites, type Take } from '../counts.ts'
import type { Legacy } from '../owned/kind.ts'
import type { OwnedState } from '../owned/owned-state.ts'
import { decode, encode } from '../owned/wire.ts'
import * as wire from '../wire.ts'

const TAKE = 'hearsay:take'

/**
 * Translates to and from the rate limit protocol of release 0.1. It has a single request with the
 * operations `add` and `set`, where setting 0 deletes the key. Its results carry the remaining
 * amount instead of the count.
 */
export function legacyTakes(state: OwnedState<Take, Counted, Copy>): Legacy<Take, Counted, Copy> {
  const { peers } = state
  peers.respond(TAKE, decodeTakes, async (takes) => {
    const results = (await state.forward(takes)).map((result, index) => {
      return { ...result, existed: false, count: Math.max(0, takes[index].limit - result.count) }
    })
    return encode(wire.results, results)
  })
  const count = async (member: string, takes: readonly Take[], timeoutMs: number) => {
    const answer = await peers.request(
      member,
      TAKE,
      encode(wire.takes, takes.map(toLegacyTake)),
      timeoutMs,
    )
    const results = answer && decode(wire.results, answer)
    return results?.length === takes.length
      ? results.map((r, i) => fromLegacyResult(takes[i], r))
      : undefined
  }
  return {
    count,
    store: async (member, copies, timeoutMs) =>
      (await count(member, copies.map(asTake), timeoutMs)) !== undefined,
  }
}

function decodeTakes(data: Uint8Array): Take[] | undefined {
  return decode(wire.takes, data)?.map((take) =>
    overwrites(take) && take.cost === 0 ? { ...take, operation: 'delete' } : take,
  )
}

/**
 * Converts a rate limit operation for release 0.1. The limit must be finite, because that release
 * replies with the remaining amount, from which the count has to be computed.
 */
function toLegacyTake(take: Take): Take {
  const limit = Math.min(take.limit, Number.MAX_SAFE_INTEGER)
  return { ...take, limit, operation: overwrites(take) ? 'set' : 'add' }
}

function fromLegacyResult(
  take: Take,
  { allowed, count: remaining, resetAfterMs }: Counted,
): Counted {
  const overflowed = !allowed && take.limit === Number.POSITIVE_INFINITY
  const count = toLegacyTake(take).limit - (overflowed ? 0 : remaining)
  const existed = take.operation === 'delete' || count !== take.cost
  return { allowed, existed, count, resetAfterMs }
}

function asTake({ key, count, resetAfterMs }: Copy): Take {
  const cost = resetAfterMs > 0 ? count : 0
  const windowMs = Math.max(1, resetAfterMs)
  return { key, operation: 'set', cost, limit: Number.POSITIVE_INFINITY, windowMs }
}
