// Sends each request to one of the live instances, without a configured list of addresses.
import type { Cluster } from 'hearsay'

export interface Answer {
  readonly from: string
  /** The number of instances that failed before one answered. */
  readonly retries: number
}

export class Gateway {
  private readonly cluster: Cluster
  private turn = 0

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** Calls the next instance. A GET is safe to repeat, so a crash only costs a retry. */
  async get(service: string, path: string): Promise<Answer> {
    const instances = this.instances(service)
    const first = this.turn++
    for (let retries = 0; retries < instances.length; retries++) {
      const url = instances[(first + retries) % instances.length]
      try {
        const response = await fetch(url + path, { signal: AbortSignal.timeout(5_000) })
        return { from: await response.text(), retries }
      } catch {
        // The instance has crashed, but the cluster has not noticed yet. Try the next instance.
      }
    }
    throw new Error(`No instance of "${service}" answers.`)
  }

  private instances(service: string): string[] {
    return this.cluster.members
      .filter(({ meta }) => meta['service'] === service)
      .map(({ meta }) => String(meta['url']))
  }
}
