import { setTimeout as wait } from 'node:timers/promises'
import type { Claims } from '../claims/claims.ts'
import { detailOf, HearsayError } from '../common/errors.ts'
import type { Logger } from '../config/settings.ts'
import type { Lag } from '../node/lag.ts'
import type { Roster } from '../roster.ts'
import { type Run, Singleton } from './singleton.ts'

export const ENTRY = 'singleton:'

export interface SingletonsCluster {
  readonly claims: Claims
  readonly roster: Roster
  readonly lag: Lag
  /** Name of this process. */
  readonly self: () => string
  readonly logger: Logger
}

/** The singletons that this process takes part in. */
export class Singletons {
  private readonly cluster: SingletonsCluster
  private readonly byName = new Map<string, Singleton>()

  constructor(cluster: SingletonsCluster) {
    this.cluster = cluster
    const look = (): void => {
      for (const singleton of this.byName.values()) singleton.look()
    }
    cluster.roster.on('change', look)
  }

  /** Returns what stops it. @throws HearsayError ERR_CONFIG, ERR_SINGLETON */
  start(name: string, run: Run): () => void {
    if (typeof run !== 'function') {
      throw new HearsayError('ERR_CONFIG', `The singleton "${name}" needs a function to run.`)
    }
    if (this.byName.has(name)) {
      throw new HearsayError(
        'ERR_SINGLETON',
        `This process has a singleton "${name}" already. Stop that one, and let its run end, before you start another.`,
      )
    }
    const { claims, roster, lag, self, logger } = this.cluster
    const singleton = new Singleton(
      {
        self: self(),
        said: () => roster.said(ENTRY + name),
        say: (part) => {
          roster.say(ENTRY + name, part)
        },
        get isAble() {
          return roster.isEnough && !roster.isRetired
        },
        mayStart: (ttlMs) => claims.claim(`hearsay:${ENTRY}${name}`, { ttlMs }),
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
  async stop(withinMs: number): Promise<void> {
    const all = [...this.byName.values()]
    for (const singleton of all) singleton.stop()
    const late = wait(withinMs, undefined, { ref: false })
    await Promise.race([Promise.all(all.map(({ ended }) => ended)), late])
  }
}
