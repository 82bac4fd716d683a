import type { Memberlist } from '@hearsay/memberlist'
import { globalNow, LONGEST_TIMEOUT_MS } from '@hearsay/memberlist/internal'
import { namesText } from './names-text.ts'

/**
 * How long a stopping store waits for work whose progress it cannot see: conditional writes that
 * have no answer yet, and transfers with the Go example's protocol.
 */
const BLIND_WAIT_MS = 3_000

/** How a handover ended. */
export interface Handover {
  /** The members that have received every write, and are still present. */
  readonly holders: readonly string[]
  /** The members that may lack writes. A member that has left on purpose is not listed. */
  readonly unfinished: readonly string[]
}

export const noHandover: Handover = { holders: [], unfinished: [] }

/** The means by which a store sends its writes to the other members. */
export interface Sender {
  /** Returns the names of the other members that have a store. */
  peers(): readonly string[]
  /**
   * Whether members pass on the writes that they receive, so that reaching one member is enough.
   */
  readonly isRelayed: boolean
  /** Whether `handOver` gives up by itself when its transfer stalls, and so needs no time limit. */
  readonly noticesStall: boolean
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
  private sending = Promise.resolve(noHandover)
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
    await (this.hasLeft
      ? this.sending
      : this.send(this.sender.noticesStall ? undefined : BLIND_WAIT_MS))
    for (const unregister of this.unregister) unregister()
    const late = this.store.writes() - (this.writesSent ?? Number.POSITIVE_INFINITY)
    if (late <= 0) return
    this.store.warn(
      `${late} writes were made while or after this member left, and the others may not have them. ` +
        'Stop writing before you leave.',
    )
  }

  /** @param timeoutMs without it, the handover lasts until every transfer has ended or stalled */
  send(timeoutMs?: number): Promise<Handover> {
    this.sending = this.sending.then(() => this.sendWithin(timeoutMs))
    return this.sending
  }

  private async sendWithin(timeoutMs: number | undefined): Promise<Handover> {
    if (this.sender.peers().length === 0) return noHandover
    const startedAt = globalNow()
    // A handover without a limit needs this timer too, because it keeps the process alive.
    const deadline = timerOf(timeoutMs ?? LONGEST_TIMEOUT_MS)
    const blindWait = timerOf(timeoutMs ?? BLIND_WAIT_MS)
    let handover = noHandover
    while (this.writesSent !== this.store.writes() && this.isSafe(handover) && !deadline.isOver) {
      this.writesSent = this.store.writes()
      handover = await this.handOver(deadline)
      await Promise.race([this.sender.idle?.(), blindWait.ended])
    }
    deadline.cancel()
    blindWait.cancel()
    if (this.isSafe(handover)) return handover
    const [waitedMs, advice] = deadline.isOver
      ? [timeoutMs ?? 0, ', and close the store before its member leaves']
      : [globalNow() - startedAt, ", and those members' logs"]
    this.store.warn(
      `Some writes may not have reached ${namesText(handover.unfinished)} ` +
        `within ${Math.round(waitedMs)} ms. Check the network${advice}.`,
    )
    return handover
  }

  /** Whether every remaining member has the writes, or can get them from another. */
  private isSafe({ holders, unfinished }: Handover): boolean {
    return unfinished.length === 0 || (this.sender.isRelayed && holders.length > 0)
  }

  /**
   * Sends our writes to all peers once. It does not stop at the first successful transfer, because
   * that peer may be leaving too.
   */
  private async handOver(deadline: Timer): Promise<Handover> {
    const { list, sender } = this
    const asked = new Set<string>()
    const holders = new Set<string>()
    const transfer = async (name: string): Promise<void> => {
      asked.add(name)
      if (await sender.handOver(name)) holders.add(name)
    }
    let present = new Set(sender.peers())
    // A member may join during a long transfer, and then be the only one that can take the writes.
    do {
      const transfers = [...present.difference(asked)].map(transfer)
      await Promise.race([Promise.all(transfers), deadline.ended])
      present = new Set(sender.peers())
    } while (!deadline.isOver && present.isDisjointFrom(holders) && !present.isSubsetOf(asked))
    // When the whole cluster shuts down, nobody expects the remaining writes to be delivered.
    const counts = (name: string): boolean =>
      present.has(name) || list.member(name)?.state === 'failed'
    return {
      holders: [...holders.intersection(present)],
      unfinished: [...asked.difference(holders)].filter(counts),
    }
  }
}

interface Timer {
  isOver: boolean
  readonly ended: Promise<void>
  cancel(): void
}

function timerOf(delayMs: number): Timer {
  const { promise: ended, resolve } = Promise.withResolvers<void>()
  const timeout = setTimeout(() => {
    timer.isOver = true
    resolve()
  }, delayMs)
  const timer: Timer = { isOver: false, ended, cancel: () => clearTimeout(timeout) }
  return timer
}
