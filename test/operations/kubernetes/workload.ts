// One folder of shipped manifests, applied to a namespace of its own.
import { type Cluster, TIMEOUT } from './cluster.ts'
import type { Ledger } from './ledger.ts'
import { containerd } from './node.ts'
import { patiently } from './patiently.ts'

export interface Pod {
  readonly name: string
  readonly node: string
  readonly address: string
  readonly url: string
  readonly isReady: boolean
  readonly container: string
  readonly restarts: number
}

/** Clients at work, and the checks of what they were promised. */
export interface Traffic {
  readonly ledger: Ledger
  /** What is missing or has happened twice, once the clients have stopped. */
  damage(pods: readonly Pod[]): Promise<string[]>
}

/** What a test is going to do to the pods. Without this, they only stop in good order. */
export interface Fault {
  readonly victims: readonly Pod[]
  readonly survivors: readonly Pod[]
}

export interface Description {
  readonly namespace: string
  /** Such as `deployment/chat`. */
  readonly resource: string
  readonly service: string
  readonly port: number
  /** Creates the namespace, and applies the manifests with the manual's commands. */
  install(cluster: Cluster): Promise<void>
  /** @param service is the Service's URL */
  startTraffic(service: string, fault?: Fault): Promise<Traffic>
}

/** The script, for a user whose current namespace is this one. */
export const inNamespace = (namespace: string, script: string): string =>
  `kubectl() { command kubectl --namespace=${namespace} "$@"; }\n${script}`

export class Workload {
  readonly namespace: string
  private readonly cluster: Cluster
  private readonly description: Description

  constructor(cluster: Cluster, description: Description) {
    this.cluster = cluster
    this.description = description
    this.namespace = description.namespace
  }

  kubectl(...args: string[]): Promise<string> {
    return this.cluster.kubectl(`--namespace=${this.namespace}`, ...args)
  }

  async get(...what: string[]) {
    return JSON.parse(await this.kubectl('get', ...what, '--output=json'))
  }

  /** The namespace admits only pods that meet the strictest of the Pod Security Standards. */
  async apply(): Promise<void> {
    await this.description.install(this.cluster)
    const label = 'pod-security.kubernetes.io/enforce=restricted'
    // Pods that exist already would only cause a warning.
    await this.kubectl('label', 'namespace', this.namespace, label, '--warnings-as-errors')
  }

  async pods(): Promise<Pod[]> {
    const { items } = await this.get('pods')
    return items.map(({ metadata, spec, status }) => ({
      name: metadata.name,
      node: spec.nodeName,
      address: status.podIP,
      url: `http://${status.podIP}:${this.description.port}`,
      isReady:
        metadata.deletionTimestamp === undefined &&
        status.conditions?.some((each) => each.type === 'Ready' && each.status === 'True'),
      container: status.containerStatuses?.[0].containerID?.replace('containerd://', ''),
      restarts: status.containerStatuses?.[0].restartCount,
    }))
  }

  /** Waits until it has exactly this many pods, and all are ready. */
  settled(count = 3): Promise<Pod[]> {
    return patiently(`${this.namespace} has ${count} ready pods`, async () => {
      const pods = await this.pods()
      return pods.length === count && pods.every(({ isReady }) => isReady) && pods
    })
  }

  async rollOut(): Promise<void> {
    await this.kubectl('rollout', 'restart', this.description.resource)
    await this.kubectl('rollout', 'status', this.description.resource, TIMEOUT)
    await this.settled()
  }

  async scale(count: number): Promise<void> {
    await this.kubectl('scale', this.description.resource, `--replicas=${count}`)
    await this.settled(count)
  }

  async kill({ node, container }: Pod): Promise<void> {
    await containerd(node, 'tasks', 'kill', '--signal=KILL', container)
  }

  async serviceUrl(): Promise<string> {
    const { spec } = await this.get('service', this.description.service)
    return `http://${spec.clusterIP}:${spec.ports[0].port}`
  }

  async startTraffic(fault?: Fault): Promise<Traffic> {
    const traffic = await this.description.startTraffic(await this.serviceUrl(), fault)
    await traffic.ledger.goesOn()
    return traffic
  }
}
