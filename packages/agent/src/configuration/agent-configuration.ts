import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { advertiseHost, isWildcardHost, type KeyPairFiles } from '@hearsay/memberlist/internal'
import { usageFailure } from '../failure.ts'
import { type GivenAddress, isLoopback } from './address.ts'
import type { agentFlags } from './agent-flags.ts'
import type { Values } from './flag.ts'
import { type GossipConfiguration, gossipConfiguration } from './gossip.ts'
import type { Resolved } from './resolve.ts'
import { checkTokens, hasAnyToken } from './tokens.ts'

type ResolvedFlags = Resolved<typeof agentFlags>

/**
 * The agent's flag values after they have been validated against each other. Host names in `bind`,
 * `advertise` and `http` have been resolved to IP addresses.
 */
export interface AgentConfiguration extends Values<typeof agentFlags>, GossipConfiguration {
  /**
   * The address for gossip. If it has no port, the agent uses the default port, or a free port if
   * the default is taken.
   */
  readonly bind: GivenAddress
  readonly http: GivenAddress
  readonly httpTls: KeyPairFiles | undefined
  readonly storeMode: StoreMode
  /** Where `key` was given, as messages name it. */
  readonly keySetting: string
}

/**
 * Where the agent keeps its clients' writes. A `read-only` agent has a copy of the other members'
 * keys, but refuses writes, because a restart could lose them.
 */
export type StoreMode = 'disk' | 'memory' | 'read-only' | 'none'

const loopback: GivenAddress = { host: '127.0.0.1' }

/**
 * Checks flags that depend on each other, and resolves host names.
 * @throws CommandFailure with exit code 2
 */
export async function agentConfiguration(resolved: ResolvedFlags): Promise<AgentConfiguration> {
  const { values, origins } = resolved
  if (values.key.length > 0 && values.keyringFile !== undefined) {
    throw usageFailure(
      `${origins.key.label} and ${origins.keyringFile.label} are both given; use one of them.`,
      'Keep the file: keys that are added, used or removed are written back to it.',
    )
  }
  const [givenBind, advertise, givenHttp] = await Promise.all([
    resolveHost(values.bind ?? loopback, origins.bind.label),
    values.advertise && resolveHost(values.advertise, origins.advertise.label),
    resolveHost(httpAddress(resolved), origins.http.label),
  ])
  const isWidened = givenBind.host === '0.0.0.0' && needsIPv6(advertise)
  const [bind, http] = [givenBind, givenHttp].map((address) =>
    isWidened && address.host === '0.0.0.0' ? { ...address, host: '::' } : address,
  )
  checkAdvertise(advertise, bind, origins.advertise.label)
  checkTokens(resolved)
  checkExposure(resolved, bind, http)
  const gossip = gossipConfiguration(resolved)
  const storeMode = gossip.kv === 'none' ? 'none' : storeModeOf(resolved, gossip.kv)
  const addresses = { bind, advertise, http, httpTls: httpTlsOf(resolved) }
  return { ...values, ...addresses, ...gossip, storeMode, keySetting: origins.key.label }
}

function httpTlsOf({ values }: ResolvedFlags): KeyPairFiles | undefined {
  const { httpTlsCert: certFile, httpTlsKey: keyFile } = values
  if (certFile !== undefined && keyFile !== undefined) return { certFile, keyFile }
  if (certFile === undefined && keyFile === undefined) return undefined
  throw usageFailure('TLS for the HTTP API needs both --http-tls-cert and --http-tls-key.')
}

function storeModeOf({ values, origins }: ResolvedFlags, wire: 'native' | 'go-example'): StoreMode {
  // The Go example, whose place such an agent takes, has no disk either.
  if (values.dataDir === undefined)
    return values.inMemory || wire === 'go-example' ? 'memory' : 'read-only'
  if (origins.inMemory.source !== 'flag') return 'disk'
  throw usageFailure(`--in-memory and ${origins.dataDir.label} are both given; use one of them.`)
}

function httpAddress({ values, origins }: ResolvedFlags): GivenAddress {
  const { host, port = values.port } = values.http ?? loopback
  if (values.port !== undefined && port !== values.port) {
    throw usageFailure(
      `${origins.http.label} says port ${port} and ${origins.port.label} says ${values.port}; use one port.`,
    )
  }
  return port === undefined ? { host } : { host, port }
}

async function resolveHost(address: GivenAddress, label: string): Promise<GivenAddress> {
  if (isIP(address.host) !== 0) return address
  if (address.host === 'localhost') return { ...address, host: '127.0.0.1' }
  try {
    return { ...address, host: (await lookup(address.host)).address }
  } catch {
    const text = `${label} is the name "${address.host}", which does not resolve; expected an IP address or a name of this machine.`
    throw usageFailure(text, undefined, 'ERR_ADDRESS')
  }
}

/**
 * Whether this member will advertise an IPv6 address. If so, we replace a bind address of 0.0.0.0,
 * which accepts only IPv4, with `::`. Our Docker image needs this in an IPv6-only pod. The image
 * binds 0.0.0.0 by default, because `::` fails on kernels without IPv6.
 */
function needsIPv6(advertise: GivenAddress | undefined): boolean {
  return isIP(advertise?.host ?? advertiseHost('0.0.0.0') ?? advertiseHost('::') ?? '') === 6
}

function checkAdvertise(advertise: GivenAddress | undefined, bind: GivenAddress, label: string) {
  if (advertise === undefined) return
  if (isWildcardHost(advertise.host) || advertise.port === 0) {
    throw usageFailure(
      `${label} is ${advertise.host}${advertise.port === 0 ? ':0' : ''}; expected an address that others can reach, with a port from 1 to 65535.`,
    )
  }
  if (isIP(advertise.host) !== isIP(bind.host) && bind.host !== '::') {
    throw usageFailure(
      `${label} is ${advertise.host}, but gossip is bound to ${bind.host}; expected an address of the same IP version.`,
    )
  }
}

/**
 * Refuses to listen beyond loopback without protection, unless `--insecure` is set. Gossip needs a
 * key, and the HTTP API needs a token. TLS protects gossip, but not the links (TCP connections for
 * topics, requests and the store). So TLS can replace the key only with `--no-links`.
 */
function checkExposure(resolved: ResolvedFlags, bind: GivenAddress, http: GivenAddress) {
  const { values, origins } = resolved
  if (values.insecure) return
  const hasKey = values.key.length > 0 || values.keyringFile !== undefined
  const needsKey = !isLoopback(bind.host) && !hasKey
  const hasTls = values.tlsCert !== undefined
  if (needsKey && hasTls && !values.noLinks) {
    throw usageFailure(
      `TLS protects gossip only: without a gossip key, anybody who reaches ${bind.host} could use the links.`,
      'Add --no-links, set HEARSAY_KEY, or allow it with --insecure.',
    )
  }
  if (needsKey && !hasTls) {
    throw usageFailure(
      `${origins.bind.label} got ${bind.host}, which others can reach, and there is no gossip key: anybody there could join and forge messages.`,
      'Set HEARSAY_KEY (`hearsay keygen` makes one) or give --keyring-file, or allow it with --insecure.',
    )
  }
  if (!isLoopback(http.host) && !hasAnyToken(resolved)) {
    throw usageFailure(
      `${origins.http.label} got ${http.host}, which others can reach, and there is no token: anybody there could control this member.`,
      'Set HEARSAY_TOKEN, or allow it with --insecure.',
    )
  }
}
