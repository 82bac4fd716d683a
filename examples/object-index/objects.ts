// Writes and reads objects from any process of the cluster. Each object is stored on three nodes,
// and every process knows which nodes those are.
import { createHash } from 'node:crypto'
import type { Cluster, Member, Presence } from 'hearsay'

export const COPIES = 3

/** The metadata that a node publishes for each of its objects. */
export interface Copy {
  readonly node: string
  readonly sha256: string
}

export const checksum = (bytes: Uint8Array): string =>
  createHash('sha256').update(bytes).digest('hex')

export class Objects {
  /** The index: an object is "online" at each node that has a copy, until that node is gone. */
  readonly index: Presence<Copy>
  private readonly cluster: Cluster

  constructor(cluster: Cluster) {
    this.cluster = cluster
    this.index = cluster.presence('objects', { graceMs: 0 })
  }

  /** Which nodes should have an object. */
  nodes(id: string): readonly Member[] {
    return this.cluster.owners(id, COPIES, { handles: 'put' })
  }

  /** Writes an object, and resolves when all its copies are stored. */
  async put(id: string, bytes: Uint8Array): Promise<void> {
    const nodes = this.nodes(id)
    if (nodes.length < COPIES) {
      throw new Error(
        `"${id}" was not stored: it needs ${COPIES} nodes, and found ${nodes.length}.`,
      )
    }
    await Promise.all(nodes.map((node) => this.cluster.ask(node, 'put', { id, bytes })))
  }

  /** Reads an object from any node that has it, skipping damaged copies. */
  async get(id: string): Promise<Uint8Array> {
    for (const { node, sha256 } of this.copies().get(id) ?? []) {
      const bytes = await this.cluster
        .ask<(id: string) => Uint8Array>(node, 'get', id)
        .catch(() => undefined)
      if (bytes !== undefined && checksum(bytes) === sha256) return bytes
    }
    throw new Error(`No node has a good copy of "${id}".`)
  }

  copies(): ReadonlyMap<string, readonly Copy[]> {
    return new Map(this.index.list().map(({ key, metas }) => [key, metas]))
  }
}
