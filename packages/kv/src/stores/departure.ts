import type { Memberlist } from '@hearsay/memberlist'
import { globalNow } from '@hearsay/memberlist/internal'
import { namesText } from './names-text.ts'

/**
 * How long `close` waits for other members to receive the writes, if the member has not left yet.
 */
const CLOSE_MS = 3_000

/** The means by which a store sends its writes to the other members. */
export interface Sender {
  /** Returns the names of the other members that have a store. */
  peers(): readonly string[]
  /**
   * Whether members pass on the writes that they receive, so that reaching one member is enough.
   */
  readonly isRelayed: boolean
  /** Resolves with whether the member has received every write so far. It never rejects. */
  handOver(member: string): Promise<boolean>
  /** Resolves when no conditional write waits for the other members. */
  idle?(): Promise<void>
}

interface Store {
  /** How many writes were made on this member. */
  writes(): number
  warn(text: string): void
}

/**
 * Sends a store's writes to the other members before its member leaves or the store closes. Warns
 * if some writes may not have arrived. Sending after the leave would be too late, because native
 * stores ignore a member that has left.
 */
export class Departure {
  private readonly list: Memberlist
  private readonly sender: Sender
  private readonly store: Store
  private readonly unregister: readonly (() => void)[]
  private sending: Promise<void> = Promise.resolve()
  private hasLeft = false
  /**
   * The store's write count when the last handover began. It is undefined until a handover has
   * found a peer.
   */
  private writesSent: number | undefined

  constructor(list: Memberlist, sender: Sender, store: Store) {
    this.list = list
    this.sender = sender
    this.store = store
    this.unregister = [
      list.beforeLeave((timeoutMs) => this.send(timeoutMs)),
      // Send again after the application's own `beforeLeave` tasks, because they may write after
      // the first transfer has ended.
      list.internal.afterLeaveTasks((timeoutMs) => {
        this.hasLeft = true
        return this.send(timeoutMs)
      }),
    ]
  }

  async close(): Promise<void> {
    await (this.hasLeft ? this.sending : this.send(CLOSE_MS))
    for (const unregister of this.unregister) unregister()
    const late = this.store.writes() - (this.writesSent ?? Number.POSITIVE_INFINITY)
    if (late <= 0) return
    this.store.warn(
      `${late} writes were made while or after this member left, and the others may not have them. ` +
        'Stop writing before you leave.',
    )
  }

  send(timeoutMs: number): Promise<void> {
    this.sending = this.sending.then(() => this.sendWithin(timeoutMs))
    return this.sending
  }

  private async sendWithin(timeoutMs: number): Promise<void> {
    if (this.sender.peers().length === 0) return
    const startedAt = globalNow()
    let timer: NodeJS.Timeout | undefined
    const deadline = { isOver: false }
    const timedOut = new Promise<void>((resolve) => {
      timer = setTimeout(() => {
        deadline.isOver = true
        resolve()
      }, timeoutMs)
    })
    let lacking: readonly string[] = []
    while (this.writesSent !== this.store.writes() && lacking.length === 0 && !deadline.isOver) {
      this.writesSent = this.store.writes()
      lacking = await this.handOver(timedOut)
      await Promise.race([this.sender.idle?.(), timedOut])
    }
    clearTimeout(timer)
    if (lacking.length === 0) return
    const waitedMs = deadline.isOver ? timeoutMs : globalNow() - startedAt
    this.store.warn(
      `Some writes may not have reached ${namesText(lacking)} ` +
        `within ${Math.round(waitedMs)} ms. Check the network, or give leave() a longer timeoutMs.`,
    )
  }

  /**
   * Sends our writes to all peers once, and returns the peers to warn about. It does not stop at
   * the first successful transfer, because that peer may be leaving too.
   */
  private async handOver(timedOut: Promise<void>): Promise<readonly string[]> {
    const { list, sender } = this
    const asked = sender.peers()
    const holders = new Set<string>()
    const transfers = asked.map(async (name) => {
      if (await sender.handOver(name)) holders.add(name)
    })
    await Promise.race([Promise.all(transfers), timedOut])
    const present = new Set(sender.peers())
    if (sender.isRelayed && !present.isDisjointFrom(holders)) return []
    // Do not warn about a peer that has left on purpose. When the whole cluster shuts down, nobody
    // expects the remaining writes to be delivered.
    const counts = (name: string): boolean =>
      present.has(name) || list.member(name)?.state === 'failed'
    return asked.filter((name) => !holders.has(name) && counts(name))
  }
}
