import type { MemberlistEvent } from '@hearsay/memberlist'
import { addressText } from '../../configuration/address.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { PortProbe, type Target } from './port-probe.ts'
import { type Report, warningLastsMs } from './report.ts'

const maxConflicts = 64

interface Conflict extends Target {
  readonly since: number
  readonly lastAt: number
}

/**
 * Tracks processes that use the name of another member. A conflict is dropped when it ends, or
 * `warningLastsMs` after its last `conflict` event.
 */
export class NameConflicts implements Disposable {
  private readonly list: Pick<AgentMemberlist, 'member' | 'on'>
  private readonly portProbe: Pick<PortProbe, 'probe' | typeof Symbol.dispose>
  /** The conflicts, by member name. At most `maxConflicts` are kept. */
  private readonly known = new Map<string, Conflict>()

  constructor(
    list: NameConflicts['list'],
    // An open port is proof enough that the process still runs.
    portProbe: NameConflicts['portProbe'] = new PortProbe(() => Promise.resolve('answers')),
  ) {
    this.list = list
    this.portProbe = portProbe
    list.on('event', (event) => this.onEvent(event))
  }

  [Symbol.dispose](): void {
    this.portProbe[Symbol.dispose]()
  }

  /**
   * Forgets the conflicts whose process has exited or cannot be reached. We have to probe the
   * ports, because these processes are not members, so gossip does not report their exit.
   */
  async probe(): Promise<void> {
    const found = await this.portProbe.probe([...this.known.values()])
    for (const [name, result] of found) if (result !== 'answers') this.known.delete(name)
  }

  report(): Report['namesakes'] {
    const now = Date.now()
    for (const [name, { host, lastAt, port }] of this.known) {
      const member = this.list.member(name)
      // The conflict is over if the original member is gone and the second process has taken its
      // place.
      const isMember = member?.host === host && member.port === port
      if (isMember || now - lastAt > warningLastsMs) this.known.delete(name)
    }
    return [...this.known.values()].map(({ host, name, port, since }) => {
      return { name, at: addressText(host, port), sinceMs: now - since }
    })
  }

  private onEvent(event: MemberlistEvent): void {
    if (event.type !== 'conflict') return
    const { host, name, port } = event.other
    const known = this.known.get(name)
    if (known === undefined && this.known.size >= maxConflicts) return
    const now = Date.now()
    this.known.set(name, { name, host, port, since: known?.since ?? now, lastAt: now })
  }
}
