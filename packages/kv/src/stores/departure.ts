import type { Memberlist } from '@hearsay/memberlist'
import { namesText } from './names-text.ts'

/** How long a store that is closed before its member leaves waits for the others. */
const CLOSE_MS = 3_000

/** How a store brings its writes to the other members. */
export interface Sender {
  /** The other members that keep the map. */
  peers(): readonly string[]
  /** Whether a member that has a write passes it on, so that one of them is enough. */
  readonly isRelayed: boolean
  /** Resolves with whether the member has every write up to now. Never rejects. */
  handOver(member: string): Promise<boolean>
}

interface Store {
  /** How many writes were made on this member. */
  writes(): number
  warn(text: string): void
}

/**
 * Sends a store's writes before its member leaves or it is closed, whichever comes first, and warns
 * of what is left. Once a member has left, the others no longer listen to it.
 */
export class Departure {
  private readonly list: Memberlist
  private readonly sender: Sender
  private readonly store: Store
  private readonly unregister: readonly (() => void)[]
  private sending: Promise<void> = Promise.resolve()
  private hasLeft = false
  /** How many writes there were when the last handover began. Undefined if nobody was there. */
  private writesSent: number | undefined

  constructor(list: Memberlist, sender: Sender, store: Store) {
    this.list = list
    this.sender = sender
    this.store = store
    this.unregister = [
      list.beforeLeave((timeoutMs) => this.send(timeoutMs)),
      // The application's own tasks may write after the first handover has ended.
      list.afterLeaveTasks((timeoutMs) => {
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
    const startedAt = performance.now()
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
    }
    clearTimeout(timer)
    if (lacking.length === 0) return
    const waitedMs = deadline.isOver ? timeoutMs : performance.now() - startedAt
    this.store.warn(
      `Some writes may not have reached ${namesText(lacking)} ` +
        `within ${Math.round(waitedMs)} ms. Check the network, or give leave() a longer timeoutMs.`,
    )
  }

  /**
   * Returns the members to warn of. It waits for all peers, because the first one that has
   * everything may be leaving too.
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
    if (sender.isRelayed && [...holders].some((name) => present.has(name))) return []
    // A member that has left does not count: when all stop, the map is meant to end.
    const counts = (name: string): boolean =>
      present.has(name) || list.member(name)?.state === 'failed'
    return asked.filter((name) => !holders.has(name) && counts(name))
  }
}
