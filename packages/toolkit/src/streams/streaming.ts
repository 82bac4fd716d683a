import type { ClusterNode } from '../node/node.ts'
import { StreamClient } from './stream-client.ts'
import { StreamStore } from './stream-store.ts'

export interface StreamStats {
  /** The number of streams that this process holds, including finished streams. */
  readonly count: number
  readonly producing: number
  readonly bytes: number
  readonly maxBytes: number
  /** The number of readers and calls in this process that are waiting for a reply. */
  readonly waiting: number
  readonly started: number
  /** How many producers threw or exceeded a limit. */
  readonly failed: number
}

/**
 * Creates the parts behind `cluster.streams`. Streams of all names share one store and one client.
 */
export class Streaming {
  readonly store: StreamStore
  readonly client: StreamClient

  constructor(node: ClusterNode) {
    this.store = node.add(new StreamStore(node))
    this.client = new StreamClient(node)
    node.leaving.isRelaying = () => this.client.isReading
  }

  stats(): StreamStats {
    const { logs, share, counts } = this.store
    const { bytes, maxBytes } = share
    return { count: logs.size, bytes, maxBytes, waiting: this.client.waits.size, ...counts }
  }
}
