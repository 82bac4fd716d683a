import type { MemberlistEvent } from '@hearsay/memberlist'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { type Report, warningLastsMs } from './report.ts'

const maxMismatches = 64
const maxPorts = 16

const kinds: Readonly<Record<string, Report['strangers'][number]['kind']>> = {
  undecryptable: 'key',
  'no-key': 'key',
  plaintext: 'key',
  'label-mismatch': 'label',
  'label-missing': 'label',
  'label-unexpected': 'label',
}

interface Mismatch extends Omit<Report['strangers'][number], 'sinceMs'> {
  readonly since: number
  readonly lastAt: number
}

/** Tracks the hosts that send to this member with a different gossip key or label. */
export class KeyMismatches {
  /** The mismatches, by kind and host. At most `maxMismatches` are kept. */
  private readonly known = new Map<string, Mismatch>()

  constructor(list: Pick<AgentMemberlist, 'on'>) {
    list.on('event', (event) => this.onEvent(event))
  }

  /**
   * Returns the current mismatches. A host that has since answered a probe is left out, because its
   * key or label was corrected. A host that has caused no warning for `warningLastsMs` is left out
   * too.
   */
  report(heardAt: (mismatch: Mismatch) => number): Report['strangers'] {
    const now = Date.now()
    for (const [key, mismatch] of this.known) {
      const { lastAt } = mismatch
      if (heardAt(mismatch) > lastAt || now - lastAt > warningLastsMs) this.known.delete(key)
    }
    return [...this.known.values()].map(({ since, lastAt: _, ...mismatch }) => {
      return { ...mismatch, sinceMs: now - since }
    })
  }

  clear(): void {
    this.known.clear()
  }

  private onEvent(event: MemberlistEvent): void {
    if (event.type !== 'warning') return
    const kind = kinds[event.code]
    const { host, port = 0, text } = event
    if (kind !== undefined && host !== undefined) this.add({ kind, host, text }, port)
  }

  private add(mismatch: Omit<Mismatch, 'since' | 'lastAt' | 'ports'>, port: number): void {
    const key = `${mismatch.kind} ${mismatch.host}`
    const known = this.known.get(key)
    if (known === undefined && this.known.size >= maxMismatches) return
    const now = Date.now()
    const ports = [...new Set([port, ...(known?.ports ?? [])])].slice(0, maxPorts)
    this.known.set(key, { ...mismatch, ports, since: known?.since ?? now, lastAt: now })
  }
}
