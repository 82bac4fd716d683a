import { isChange } from '../../node/members/member-state-wire.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { SharedWrites } from '../../node/shared-writes.ts'
import { LAST_PLACE, leaseNameOf, PLACE } from './polling-places.ts'

/** A one-way message with part of a change of the member state. */
const PLACES = 'hearsay:lock-places'

/**
 * The member state travels behind bulk data, so on a slow line other processes would overtake a
 * waiter whose place they do not know yet. Each change of a place is therefore also sent ahead.
 *
 * A member that still lacks our writes under that lock gets the place as a negative number. That
 * keeps us first in its queue until the real change arrives, behind those writes.
 */
export function sendPlacesAhead(node: ClusterNode, writes: SharedWrites): void {
  const { membership, requests, state } = node
  requests.handle(PLACES, isChange, (change, { from }) => state.receiveAhead(from, change))
  state.onPublished = (change) => {
    const places = change.entries.filter(
      ({ id }) => id.startsWith(PLACE) || id.startsWith(LAST_PLACE),
    )
    if (places.length === 0) return
    for (const { name } of membership.peers) {
      if (!requests.isBacklogged(name)) continue
      const entries = places.map(({ id, value }) =>
        id.startsWith(PLACE) && writes.mayLack(name, leaseNameOf(id.slice(PLACE.length)))
          ? { id, value: -Math.max(1, Number(value ?? 0)) }
          : { id, value },
      )
      requests.send(name, PLACES, { ...change, entries }, 'unordered')
    }
  }
}
