import { endpointText } from '@hearsay/memberlist/internal'
import type { ClusterSettings } from '../config/settings.ts'
import type { Discovery } from './discovery.ts'
import type { Neighbours } from './neighbours.ts'

/**
 * Creates the discovery sources for the settings. The source that lists processes through a
 * coordinator is not among them: it is created when we connect to the coordinator.
 */
export function sourcesOf({
  discovery,
  neighbours,
}: Pick<ClusterSettings, 'discovery' | 'neighbours'>): Discovery[] {
  switch (discovery.by) {
    case 'addresses':
      return [listSource(discovery.addresses)]
    case 'function':
      return [discovery.source]
    case 'machine':
      return neighbours === undefined ? [] : [machineSource(neighbours, discovery.warning)]
    case 'coordinator':
    case 'nobody':
      return []
  }
}

/**
 * Creates the source for a fixed list of addresses. DNS names in the list are returned unresolved,
 * because the gossip member resolves them each time it is asked to join them.
 */
function listSource(addresses: readonly string[]): Discovery {
  return { description: '`join` (HEARSAY_JOIN)', lookup: () => Promise.resolve(addresses) }
}

function machineSource(neighbours: Neighbours, warning: string | undefined): Discovery {
  return {
    description: 'the temporary folder',
    get warning() {
      return warning ?? neighbours.problem
    },
    lookup: ({ host, port }) => {
      const own = endpointText(host, port)
      return Promise.resolve([own, ...neighbours.meet(own)])
    },
    withdraw: () => neighbours.leave(),
  }
}
