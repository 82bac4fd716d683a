// Ends the fenced transactions of frozen lease holders. MongoDB lets such a transaction keep its
// documents locked for a minute or more. It does not show what a transaction has locked, so the
// holder records each fenced transaction in the lease's document.
import { randomUUID } from 'node:crypto'
import { localWatchers } from '../database/fence.ts'
import { type Collections, LIMITED, UNREPLICATED } from './collections.ts'
import type { Database } from './database.ts'

export const watchers = /* @__PURE__ */ localWatchers<FencedTransactions>('mongodb')

/**
 * How many of the latest calls of `fence` a lease's document records. Only one transaction at a
 * time can call `fence` successfully. But failed calls are recorded too, and they must not push the
 * successful call out of the list.
 */
const MAX_NOTED = 32

interface SessionId {
  readonly id: { toString(encoding: 'hex'): string }
}

interface IdleSession {
  readonly lsid: SessionId
  readonly transaction: { readonly parameters: { readonly txnNumber: unknown } }
}

export function keyOf(session: SessionId, txnNumber: unknown): string {
  return `${session.id.toString('hex')} ${String(txnNumber)}`
}

/**
 * Records the transactions that call `fence`, and ends those that stay idle after their lease has
 * expired or gone to a new holder. Both happen in the background. If either fails, the server's own
 * time limit still ends the transaction.
 */
export class FencedTransactions {
  readonly id = randomUUID()
  private readonly database: Database
  private readonly leaseMs: number

  constructor(database: Database, leaseMs: number) {
    this.database = database
    this.leaseMs = leaseMs
    watchers.set(this.id, this)
  }

  note(_id: string, token: bigint, key: string): void {
    const all = { $concatArrays: [{ $ifNull: ['$fences', []] }, [{ key, token }]] }
    const update = [{ $set: { fences: { $slice: [all, -MAX_NOTED] } } }]
    this.run(({ leases }) => leases.updateOne({ _id, token }, update, UNREPLICATED))
  }

  /**
   * Aborts fenced transactions that have been idle for `leaseMs`, if their lease has expired or has
   * a new token. It sees only the transactions of this database user.
   */
  endIdle(): void {
    this.run(async ({ db, leases }) => {
      const isIdle = {
        active: false,
        'transaction.timeInactiveMicros': { $gte: this.leaseMs * 1_000 },
      }
      const pipeline = [{ $currentOp: { idleSessions: true } }, { $match: isIdle }]
      const answer = await db.admin().command({ aggregate: 1, pipeline, cursor: {}, ...LIMITED })
      for (const { lsid, transaction } of (answer['cursor'] as { firstBatch: IdleSession[] })
        .firstBatch) {
        const key = keyOf(lsid, transaction.parameters.txnNumber)
        const own = {
          $first: { $filter: { input: '$fences', cond: { $eq: ['$$this.key', key] } } },
        }
        const hasMoved = { $ne: ['$token', { $let: { vars: { own }, in: '$$own.token' } }] }
        // Abort the transaction if its lease has expired or has a new token. A release alone is not
        // enough, because a holder that has released its lease is probably not frozen.
        const isOver = { $or: [{ $and: ['$holder', { $lte: ['$expiresAt', '$$NOW'] }] }, hasMoved] }
        if ((await leases.findOne({ 'fences.key': key, $expr: isOver }, LIMITED)) === null) continue
        await db.admin().command({ killSessions: [{ id: lsid.id }] })
      }
    })
  }

  close(): void {
    watchers.delete(this.id)
  }

  private run(work: (collections: Collections) => Promise<unknown>): void {
    // Ignore errors. Some servers refuse these commands, and that must not count as an outage.
    const quietly = (collections: Collections): Promise<unknown> =>
      work(collections).catch(() => undefined)
    this.database.run(quietly, new AbortController().signal).catch(() => undefined)
  }
}
