// One node's pool of transactions that are waiting for the next block. As in a blockchain, a node
// relays each new valid transaction by gossip, and drops invalid ones. Gossip reaches nearly every
// node. Nodes also compare their pools regularly, to fetch the transactions that they missed.
import { Memberlist } from '@hearsay/memberlist'
import { idOf, read, type Transaction } from './transaction.ts'

/** How many ids a node remembers. An older transaction that comes again counts as new. */
const REMEMBERED = 100_000
/** A full pool refuses transactions. After the next block, it fetches them from other nodes. */
const MAX_WAITING = 5_000
/** How often a node compares its pool with that of a random peer. */
const COMPARE_EVERY_MS = 2_000

export class Mempool {
  /** The encoded transactions, by id. */
  readonly waiting = new Map<string, Uint8Array>()
  readonly counts = { heard: 0, refused: 0, passedOn: 0 }
  private readonly seen = new Set<string>()
  private readonly arrived: (transaction: Transaction) => void
  private list: Memberlist | undefined

  /** @param arrived is called once for each transaction */
  constructor(arrived: (transaction: Transaction) => void) {
    this.arrived = arrived
  }

  async start(name: string, join: readonly string[]): Promise<void> {
    this.list = await Memberlist.create({
      name,
      bind: { host: '127.0.0.1', port: 0 },
      pushPullIntervalMs: COMPARE_EVERY_MS,
      delegate: {
        localState: () => {
          const all = [...this.waiting.values()].map((bytes) =>
            Buffer.from(bytes).toString('base64'),
          )
          return JSON.stringify(all)
        },
        mergeRemoteState: (state) => {
          const all: string[] = JSON.parse(state.toString())
          for (const text of all) this.take(Buffer.from(text, 'base64'))
        },
      },
    })
    this.list.on('message', ({ bytes }) => {
      this.counts.heard++
      this.take(bytes)
    })
    if (join.length > 0) await this.list.join(join)
  }

  get address(): string {
    return `127.0.0.1:${this.list?.bound.port}`
  }

  get peers(): number {
    return (this.list?.members.length ?? 1) - 1
  }

  /** Adds a transaction. Returns false if it is known or invalid, or if the pool is full. */
  take(bytes: Uint8Array): boolean {
    const id = idOf(bytes)
    if (this.seen.has(id) || this.waiting.has(id) || this.waiting.size >= MAX_WAITING) return false
    this.remember(id)
    const transaction = read(bytes)
    if (transaction === undefined) {
      this.counts.refused++
      return false
    }
    this.waiting.set(id, bytes)
    this.arrived(transaction)
    this.counts.passedOn++
    this.tell(bytes)
    return true
  }

  /** Removes a block's transactions. Nodes that get the block later must not restore them. */
  confirm(block: readonly string[]): void {
    for (const id of block) {
      this.waiting.delete(id)
      this.remember(id)
    }
  }

  private remember(id: string): void {
    const [oldest] = this.seen.add(id)
    if (this.seen.size > REMEMBERED) this.seen.delete(oldest)
  }

  /** Gossips a transaction. An honest node does this only after validating it. */
  tell(bytes: Uint8Array): void {
    this.list?.broadcast(bytes)
  }

  async stop(): Promise<void> {
    await this.list?.shutdown()
  }
}
