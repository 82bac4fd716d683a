import type { ClusterNode } from '../node/node.ts'
import { StreamClient } from './stream-client.ts'
import { StreamStore } from './stream-store.ts'

export interface StreamStats {
  /** The streams that this process holds, finished ones included. */
  readonly count: number
  readonly producing: number
  readonly bytes: number
  readonly maxBytes: number
  /** The readers and calls in this process that wait for an answer. */
  readonly waiting: number
  readonly started: number
  /** How many producers threw or exceeded a limit. */
  readonly failed: number
}

/** Puts the streams together. All names share one store and one client. */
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
