import { endpointText, ownAddresses } from '@hearsay/memberlist/internal'
import { HearsayError } from '../../common/errors.ts'
import type { Discovery, DiscoveryContext } from '../../discovery/discovery.ts'
import type { Api } from './api.ts'

interface EndpointSlice {
  readonly metadata: { readonly labels: Readonly<Record<string, string>> }
  readonly addressType: string
  readonly endpoints?: readonly { readonly addresses: readonly string[] }[] | null
  readonly ports?: readonly { readonly name?: string; readonly port?: number }[] | null
}

const SERVICE = 'kubernetes.io/service-name'

/** Lists the pods of a Service, ready or not, since a pod becomes ready only after it has joined. */
export class KubernetesDiscovery implements Discovery {
  readonly description = 'the EndpointSlices of Kubernetes'
  private readonly api: Api
  private readonly app: string
  private readonly given: readonly string[]
  /**
   * The Services whose pods form the cluster. If none was configured, this is empty until a lookup
   * finds them.
   */
  private services: readonly string[]

  constructor(api: Api, app: string, service: string | undefined) {
    this.api = api
    this.app = app
    this.given = service === undefined ? [] : [service]
    this.services = this.given
  }

  async lookup({ host, port, signal }: DiscoveryContext): Promise<string[]> {
    const slices = await this.slices(host, signal)
    // A dual-stack Service lists each pod twice, so prefer the addresses of our own IP family.
    const family = host.includes(':') ? 'IPv6' : 'IPv4'
    const ofFamily = slices.filter(({ addressType }) => addressType === family)
    const addresses = (ofFamily.length > 0 ? ofFamily : slices).flatMap((slice) => {
      const gossipPort = slice.ports?.find(({ name }) => name?.includes('gossip'))?.port ?? port
      return hostsOf(slice).map((each) => endpointText(each, gossipPort))
    })
    return [...new Set(addresses)]
  }

  private async slices(host: string, signal: AbortSignal): Promise<EndpointSlice[]> {
    let { services } = this
    const selector = services.length > 0 ? `${SERVICE} in (${services.join()})` : SERVICE
    const path = this.api.pathOf('discovery.k8s.io', 'endpointslices')
    const listed = await this.api.list<EndpointSlice>(path, selector, signal)
    if (services.length === 0) {
      const named = listed.filter((slice) => serviceOf(slice) === this.app)
      // Look for all addresses of this pod. A dual-stack pod advertises one of them, and the
      // Service may list only the other.
      const own = [host, ...ownAddresses()]
      const selecting = listed.filter((slice) => hostsOf(slice).some((each) => own.includes(each)))
      services = [...new Set((named.length > 0 ? named : selecting).map(serviceOf))]
    }
    const slices = listed.filter((slice) => services.includes(serviceOf(slice)))
    this.services = slices.length > 0 ? services : this.given
    if (slices.length > 0) return slices
    const wanted =
      this.given.length > 0 ? `is named ${this.given[0]}` : `selects this pod (${host})`
    throw new HearsayError(
      'ERR_DISCOVERY',
      `No Service in the namespace ${this.api.namespace} ${wanted}: create one, or name one with HEARSAY_COORDINATOR=kubernetes:SERVICE. A pod that needs no other sets \`join: []\`.`,
    )
  }
}

function serviceOf({ metadata }: EndpointSlice): string {
  return metadata.labels[SERVICE]
}

function hostsOf({ endpoints }: EndpointSlice): string[] {
  return (endpoints ?? []).flatMap(({ addresses }) => addresses)
}
