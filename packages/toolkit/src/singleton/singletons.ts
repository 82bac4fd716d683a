import { Claims } from '../claims/claims.ts'
import { detailOf, HearsayError } from '../common/errors.ts'
import { within } from '../common/timing.ts'
import type { ClusterNode } from '../node/node.ts'
import { type Run, Singleton } from './singleton.ts'

export const ENTRY = 'singleton:'

/** The singletons that this process takes part in. */
export class Singletons {
  private readonly cluster: ClusterNode
  private readonly byName = new Map<string, Singleton>()

  constructor(cluster: ClusterNode) {
    this.cluster = cluster
    const look = (): void => {
      for (const singleton of this.byName.values()) singleton.look()
    }
    cluster.view.changes.add(look)
    cluster.state.watch(ENTRY, () => cluster.clock.defer(look))
  }

  /** Returns what stops it. @throws HearsayError ERR_CONFIG, ERR_SINGLETON */
  add(name: string, run: Run): () => void {
    if (typeof run !== 'function') {
      throw new HearsayError('ERR_CONFIG', `The singleton "${name}" needs a function to run.`)
    }
    if (this.byName.has(name)) {
      throw new HearsayError(
        'ERR_SINGLETON',
        `This process has a singleton "${name}" already. Stop that one, and let its run end, before you start another.`,
      )
    }
    const { cluster } = this
    const { view, state, clock, lag, self, logger } = cluster
    const singleton = new Singleton(
      {
        clock,
        self: self.name,
        said: () =>
          view.joined
            .map((each) => ({
              name: each.name,
              value: state.get(each.name, ENTRY + name),
              isStaying: !each.isStuck && !each.isLeaving,
            }))
            .filter(({ value }) => value !== undefined),
        say: (part) => {
          state.set(ENTRY + name, part)
        },
        get isAble() {
          return view.hasMinimum && cluster.phase === 'ready'
        },
        mayStart: (ttlMs) => cluster.use(Claims).claim(`hearsay:${ENTRY}${name}`, { ttlMs }),
        stoodStill: () => lag.isStuck,
        failed: (error, againMs) => {
          const what = `The singleton "${name}" failed, and starts again in ${againMs} ms`
          logger.warn(`${what}: ${detailOf(error)}`)
        },
      },
      run,
    )
    this.byName.set(name, singleton)
    void singleton.ended.then(() => this.byName.delete(name))
    return () => {
      singleton.stop()
    }
  }

  /** Stops all, and waits for the end of their runs, for so long at most. */
  async drain(withinMs: number): Promise<void> {
    const all = [...this.byName.values()]
    for (const singleton of all) singleton.stop()
    await within(this.cluster.clock, withinMs, Promise.all(all.map(({ ended }) => ended)))
  }
}
