import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import type { Environment, Place } from './process.ts'

/** A network namespace with one interface, `eth0`, and a host name and a temporary folder of its own. */
export class Host implements Place {
  readonly name: string
  readonly address: string
  readonly folder: string
  readonly prefix: readonly string[]
  readonly env: Environment

  constructor(name: string, address: string, resolvConf: string, env: Environment) {
    this.name = name
    this.address = address
    this.folder = `/run/${name}`
    mkdirSync(this.folder)
    // `ip netns exec` gives each command mounts of its own.
    const prepare = `hostname ${name} && mount -n --bind ${resolvConf} /etc/resolv.conf && exec "$@"`
    this.prefix = ['ip', 'netns', 'exec', name, 'unshare', '--uts', 'sh', '-c', prepare, 'sh']
    this.env = { TMPDIR: this.folder, ...env }
  }

  shell(...lines: string[]): string {
    const input = lines.join('\n')
    return execFileSync('ip', ['netns', 'exec', this.name, 'sh', '-e'], { input, encoding: 'utf8' })
  }

  /** Silently drops the arriving packets that match, in the syntax of nftables. */
  drop(match = ''): void {
    this.shell(
      `nft 'table inet wall { chain in { type filter hook input priority 0; iifname eth0 ${match} drop; }; }'`,
    )
  }

  /** Limits what this host sends, like a slow uplink whose router queues packets for 400 ms. */
  throttle(kbitPerSecond: number): void {
    this.shell(
      // The kernel would otherwise pass dozens of segments through the queue as one packet.
      'ip link set eth0 gso_max_segs 1',
      `tc qdisc replace dev eth0 root tbf rate ${kbitPerSecond}kbit burst 4kb latency 400ms`,
    )
  }

  /** Undoes every `drop`. */
  heal(): void {
    this.shell('nft delete table inet wall')
  }

  /** Unlike after a crash, nothing resets the connections of this host. */
  unplug(): void {
    this.shell('ip link set eth0 down')
  }
}
