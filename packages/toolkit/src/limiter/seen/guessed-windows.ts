import { BYTES } from '../../codec/values.ts'
import { nextTurn } from '../../common/timing.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Copy } from '../counts.ts'
import { MAX_BATCH } from '../owned/batcher.ts'
import type { OwnerPeers } from '../owned/peers.ts'
import { decode, encode, keyCodec } from '../owned/wire.ts'
import { copies } from '../wire.ts'
import type { LastSeen } from './last-seen.ts'

/**
 * How long to wait for a stalled owner's reply. An owner that stalls for longer loses its keys to
 * other processes.
 */
const STALL_MS = 5_000
const MAX_WAITING = 10_000

/**
 * Corrects the guessed end of a rate limit window. A process that first sees a key while the key's
 * owner is stalled has to guess that the window begins now. The real window may end earlier, and
 * the operations counted locally would then also count against the key's next window. So the
 * process asks the owner for the real end.
 */
export class GuessedWindows {
  private readonly node: ClusterNode
  private readonly peers: OwnerPeers
  private readonly seen: LastSeen
  /** The keys to ask each owner about. Each owner gets one request at a time. */
  private readonly waiting = new Map<string, string[]>()

  constructor(node: ClusterNode, peers: OwnerPeers, seen: LastSeen) {
    this.node = node
    this.peers = peers
    this.seen = seen
  }

  add(key: string): void {
    const owner = this.peers.otherOwner(key)
    if (owner === undefined) return
    const keys = this.waiting.get(owner)
    if (keys === undefined) void this.correct(owner, [key])
    else if (keys.length < MAX_WAITING) keys.push(key)
  }

  private async correct(owner: string, keys: string[]): Promise<void> {
    this.waiting.set(owner, keys)
    await nextTurn(this.node.clock)
    while (keys.length > 0 && !this.node.isClosed) {
      for (const { key, resetAfterMs } of await this.fetch(owner, keys.splice(0, MAX_BATCH))) {
        if (resetAfterMs > 0) this.seen.correctGuess(key, resetAfterMs)
      }
    }
    this.waiting.delete(owner)
  }

  /**
   * Fetches entries from an owner. This avoids `peers.request`, which would record the owner's
   * stall as a long round trip and so lengthen the timeout of later operations.
   */
  private fetch(owner: string, keys: readonly string[]): Promise<Copy[]> {
    const handler = this.peers.handlers.fetch
    const data = encode(keyCodec, keys)
    const request = { handler, key: undefined, timeoutMs: STALL_MS, form: BYTES, data }
    return new Promise((resolve) => {
      this.node.requests.requestBytes(owner, request, (answer) => {
        resolve(answer.outcome === 'value' ? (decode(copies, answer.data) ?? []) : [])
      })
    })
  }
}
