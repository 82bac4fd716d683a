// One bridge joins the nodes and the suite's own namespace, which has the control plane, the
// database and the clients. So either node can be cut off.
import { existsSync } from 'node:fs'
import { defer, run } from '../../support/index.ts'

export const CONTROL_PLANE = '10.99.0.254'
export const SERVICE_RANGE = '10.96.0.0/16'
export const API_SERVICE = '10.96.0.1'

export interface NodeAddresses {
  readonly name: string
  readonly address: string
  readonly podRange: string
}

export const NODES: readonly NodeAddresses[] = [
  { name: 'node-a', address: '10.99.0.1', podRange: '10.244.1.0/24' },
  { name: 'node-b', address: '10.99.0.2', podRange: '10.244.2.0/24' },
]

/** Each network namespace has its own value of this. */
const FILTER_BRIDGES = '/proc/sys/net/bridge/bridge-nf-call-iptables'

export const inNetworkOf = (node: string): string[] => ['ip', 'netns', 'exec', node]
const shell = (prefix: string[], ...lines: string[]): Promise<string> =>
  run([...prefix, 'sh', '-ec', lines.join('\n')])
const routeTo = ({ podRange, address }: NodeAddresses): string =>
  `ip route add ${podRange} via ${address}`

export async function connectNodes(): Promise<void> {
  if (!existsSync(FILTER_BRIDGES)) {
    throw new Error('Services need the kernel module br_netfilter: modprobe br_netfilter')
  }
  await shell(
    [],
    'ip link add switch address 02:00:00:00:00:fe type bridge',
    `ip address add ${CONTROL_PLANE}/24 dev switch`,
    'ip link set switch up',
    `ip route add ${SERVICE_RANGE} dev switch`,
    `echo 0 > ${FILTER_BRIDGES}`,
    ...NODES.map(routeTo),
  )
  for (const { name, address } of NODES) {
    await shell(
      [],
      `ip netns add ${name}`,
      `ip link add ${name} type veth peer name eth0 netns ${name}`,
      `ip link set ${name} master switch up`,
    )
    await shell(
      inNetworkOf(name),
      'ip link set lo up',
      `ip address add ${address}/24 dev eth0`,
      'ip link set eth0 up',
      `ip route add default via ${CONTROL_PLANE}`,
      ...NODES.filter((other) => other.name !== name).map(routeTo),
      'echo 1 > /proc/sys/net/ipv4/ip_forward',
      `echo 1 > ${FILTER_BRIDGES}`,
    )
  }
}

/** Pulls a node's cable or puts it back. Its pods keep running, and nothing resets their connections. */
export async function setCable(node: string, state: 'up' | 'down'): Promise<void> {
  await run(['ip', 'link', 'set', node, state])
}

/** As a rule of a NetworkPolicy has it. */
export interface PolicyPort {
  readonly port: number
  readonly endPort?: number
  readonly protocol: string
}

/**
 * Lets these pods reach each other only at these ports, until the test ends.
 * @returns a function that counts the packets that were dropped
 */
export async function admitOnly(
  addresses: readonly string[],
  ports: readonly PolicyPort[],
): Promise<() => Promise<number>> {
  const onNodes = (...commands: string[]): Promise<string[]> => {
    const lines = commands.map((each) => `iptables --wait --table mangle ${each}`)
    return Promise.all(NODES.map(({ name }) => shell(inNetworkOf(name), ...lines)))
  }
  const rules = [
    '-m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT',
    ...ports.map(
      ({ port, endPort = port, protocol }) => `-p ${protocol} --dport ${port}:${endPort} -j ACCEPT`,
    ),
    '-m conntrack --ctstate NEW -j DROP',
  ]
  defer(() => onNodes('--flush FORWARD'))
  const pods = addresses.join()
  await onNodes(...rules.map((rule) => `--append FORWARD -s ${pods} -d ${pods} ${rule}`))
  return async () => {
    const table = (await onNodes('--list FORWARD --numeric --verbose --exact')).join('\n')
    const counts = Array.from(table.matchAll(/^ *(\d+) +\d+ DROP/gm), ([, count]) => Number(count))
    return counts.reduce((sum, count) => sum + count)
  }
}
