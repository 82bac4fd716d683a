import type { ClusterNode } from '../node/node.ts'
import { LimitAccess } from './limit-access.ts'
import { MapAccess } from './map-access.ts'
import { Overviews } from './overview.ts'
import { TopicTraffic } from './topic-traffic.ts'

/** All that an operator can ask of the processes. Creating it makes this node answer the same. */
export class Inspector {
  readonly overviews: Pick<Overviews, 'read'>
  readonly limits: Pick<LimitAccess, 'ask'>
  readonly maps: Pick<MapAccess, 'ask' | 'hasProcesses' | 'isUsed'>
  readonly topics: Pick<TopicTraffic, 'rates'>

  constructor(node: ClusterNode) {
    this.overviews = node.use(Overviews)
    this.limits = node.use(LimitAccess)
    this.maps = node.use(MapAccess)
    this.topics = node.use(TopicTraffic)
  }
}
