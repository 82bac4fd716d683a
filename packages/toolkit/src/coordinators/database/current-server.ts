import { HearsayError } from '../../common/errors.ts'
import type { LeaseStore } from '../../leases/store/lease-store.ts'

/**
 * Tracks which database server this process talks to. A DNS name or a proxy can switch to another
 * server at any moment.
 */
export class CurrentServer {
  /**
   * The server's id. Undefined before the first login, and behind a pooler that hides the server.
   */
  id: string | undefined
  private moves = 0

  /** Records the server that answered. Returns true if it differs from the previous server. */
  set(id: string | undefined): boolean {
    const isMove = this.differsFrom(id)
    if (isMove) this.moves++
    this.id = id ?? this.id
    return isMove
  }

  differsFrom(id: string | undefined): boolean {
    return id !== undefined && this.id !== undefined && id !== this.id
  }

  /**
   * Wraps a store so that a claim or acquire fails if the server changed during the call. The new
   * server may hold a clone of the database, such as a restored snapshot, and could grant the same
   * lease as the original. The caller checks for a clone before it repeats the call.
   */
  guard(store: LeaseStore, engine: string): LeaseStore {
    const unlessMoved = async <Result>(decide: () => Promise<Result>): Promise<Result> => {
      const { moves } = this
      const result = await decide()
      if (this.moves === moves) return result
      throw new HearsayError('ERR_COORDINATOR', `${engine} is unavailable: its server has changed.`)
    }
    return {
      ...store,
      claim: (request, signal) => unlessMoved(() => store.claim(request, signal)),
      acquire: (requests, signal) => unlessMoved(() => store.acquire(requests, signal)),
    }
  }
}
