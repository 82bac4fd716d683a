import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { startNameServer } from '../../packages/memberlist/test/transport/dns-server.ts'
import { defer } from './cleanup.ts'
import { Host } from './host.ts'
import { isIsolated } from './isolation.ts'
import type { Environment } from './process.ts'

/** The name that `publish` fills, and that the processes of a host join by default. */
export const SERVICE = 'shop.internal'

type ServiceRecord = [priority: number, weight: number, port: number, target: string]

let networks = 0
let hosts = 0
let cuts = 0

/**
 * Hosts on one bridge with a name server, and no route out. Their processes get `HEARSAY_KEY`,
 * `HEARSAY_JOIN` and `HEARSAY_LABEL`, so they form a cluster once their hosts are published.
 * Claims, locks, singletons and objects also need a coordinator, such as `sharedFile`.
 */
export class Network {
  readonly key = randomBytes(32).toString('base64')
  /** The first two numbers of every address. Hosts end in .0.1, .0.2 and so on. */
  readonly subnet: string
  /** Where hosts reach the test, and the servers that it starts. */
  readonly gateway: string
  /** What the name server answers. The search domain is `svc.test`. */
  readonly zone = {
    hosts: {} as Record<string, string[]>,
    services: {} as Record<string, ServiceRecord[]>,
  }
  private readonly bridge = `bridge${++networks}`
  private readonly resolvConf = `/run/${this.bridge}.conf`
  /** A folder that all hosts see, like a volume that containers share. */
  readonly volume = `/run/${this.bridge}`
  /** The variables for a coordinator that no cut separates from any host. It lists the processes. */
  readonly sharedFile: Environment = { HEARSAY_COORDINATOR: `sqlite:${this.volume}/leases` }
  /** Like `sharedFile`, but it lists no processes, so they find each other only through `join`. */
  readonly sharedDefaultFile: Environment = { HEARSAY_COORDINATOR: 'sqlite', TMPDIR: this.volume }
  private readonly added: Host[] = []

  constructor(subnet = `10.${100 + (networks % 150)}`) {
    if (!isIsolated) throw new Error('A network needs a *.suite.ts file and Linux namespaces.')
    this.subnet = subnet
    this.gateway = `${subnet}.0.254`
    mkdirSync(this.volume)
    writeFileSync(this.resolvConf, `nameserver ${this.gateway}\nsearch svc.test\n`)
    // A bridge otherwise changes its MAC address when a host is added.
    ip([
      `link add ${this.bridge} address 02:00:00:00:00:01 up type bridge`,
      `address add ${this.gateway}/16 dev ${this.bridge}`,
    ])
    defer(() => this.remove())
  }

  /** New hosts that are not in the DNS yet. */
  hosts(count: number): Host[] {
    return Array.from({ length: count }, () => this.host())
  }

  host(name = `host${++hosts}`, address = `${this.subnet}.0.${this.added.length + 1}`): Host {
    ip([
      `netns add ${name}`,
      `link add ${name} type veth peer name eth0 netns ${name}`,
      `link set ${name} master ${this.bridge} up`,
    ])
    ip(['link set lo up', `address add ${address}/16 dev eth0`, 'link set eth0 up'], '-n', name)
    const env = { HEARSAY_LABEL: 'shop', HEARSAY_KEY: this.key, HEARSAY_JOIN: SERVICE }
    const host = new Host(name, address, this.resolvConf, env)
    this.added.push(host)
    return host
  }

  /** Adds addresses to the service's name. They stay there, as they do in a slow DNS. */
  publish<Published extends Pick<Host, 'address'>>(added: readonly Published[]): Published[] {
    const addresses = added.map(({ address }) => address)
    this.zone.hosts[SERVICE] = [...(this.zone.hosts[SERVICE] ?? []), ...addresses]
    return [...added]
  }

  /**
   * Drops a share of the packets between two groups of hosts. Address resolution goes on, so
   * packets vanish as they do behind a router. Returns a function that heals the cut.
   */
  cut(some: readonly Host[], others: readonly Host[], loss = 1): () => void {
    return forwarding(dropRule(some, others, loss), dropRule(others, some, loss))
  }

  /** Like `cut`, but the packets in the other direction still arrive. */
  cutOneWay(from: readonly Host[], to: readonly Host[]): () => void {
    return forwarding(dropRule(from, to, 1))
  }

  private remove(): void {
    const commands = this.added.flatMap(({ name }) => [`link del ${name}`, `netns del ${name}`])
    // A test may have removed an interface itself.
    const input = [...commands, `link del ${this.bridge}`].join('\n')
    spawnSync('ip', ['-force', '-batch', '-'], { input })
    const folders = [this.volume, ...this.added.map(({ folder }) => folder)]
    for (const folder of folders) rmSync(folder, { recursive: true, force: true })
  }
}

function dropRule(from: readonly Host[], to: readonly Host[], loss: number): string {
  const share = loss === 1 ? '' : `numgen random mod 1000 < ${Math.round(loss * 1_000)}`
  const names = (group: readonly Host[]): string => group.map(({ name }) => `"${name}"`).join()
  return `iifname { ${names(from)} } oifname { ${names(to)} } ether type { ip, ip6 } ${share} drop;`
}

/** Adds rules about what bridges forward, until the returned function is called or the test ends. */
function forwarding(...rules: string[]): () => void {
  const table = `table bridge cut${++cuts}`
  const chain = `type filter hook forward priority 0; ${rules.join(' ')}`
  execFileSync('nft', [`${table} { chain cut { ${chain} }; }`])
  // Adding it first makes a second call harmless.
  const remove = (): void => void execFileSync('nft', [`add ${table}; delete ${table}`])
  defer(remove)
  return remove
}

export async function createNetwork(subnet?: string): Promise<Network> {
  const network = new Network(subnet)
  const nameServer = await startNameServer(network.zone, network.gateway, 53)
  defer(nameServer.close)
  return network
}

function ip(commands: readonly string[], ...flags: string[]): void {
  execFileSync('ip', [...flags, '-batch', '-'], { input: commands.join('\n') })
}
