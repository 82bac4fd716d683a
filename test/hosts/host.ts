import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'

/** A network namespace with a temporary folder of its own. */
export class Host {
  readonly name: string
  readonly address: string
  readonly folder: string

  constructor(name: string, address: string) {
    this.name = name
    this.address = address
    this.folder = `/run/${name}`
    mkdirSync(this.folder)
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

  heal(): void {
    this.shell('nft delete table inet wall')
  }
}
