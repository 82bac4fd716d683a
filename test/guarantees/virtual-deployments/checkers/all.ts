import type { Checker, Context } from './checker.ts'
import { claimsNotLost } from './claims-not-lost.ts'
import { claimsOnce } from './claims-once.ts'
import { failover } from './failover.ts'
import { health } from './health.ts'
import { limiter } from './limiter.ts'
import { lockedWrites } from './locked-writes.ts'
import { locks } from './locks.ts'
import { maps } from './maps.ts'
import { objects } from './objects.ts'
import { presence } from './presence.ts'
import { progress } from './progress.ts'
import { requests } from './requests.ts'
import { singleton } from './singleton.ts'
import { streams } from './streams.ts'
import { topics } from './topics.ts'
import { waits } from './waits.ts'

type Checkers = Readonly<Record<string, (context: Context) => Checker>>

/** Every seed runs these, and `health`. */
export const leaseCheckers: Checkers = {
  claimsOnce,
  claimsNotLost,
  singleton,
  failover,
  locks,
  waits,
  progress,
}

/** Each seed runs some of these. */
export const featureCheckers: Checkers = { topics, requests, maps, limiter, presence }

/** Every third seed runs these. */
export const liveCheckers: Checkers = { objects, streams }

export const checkers: Checkers = {
  ...leaseCheckers,
  ...featureCheckers,
  ...liveCheckers,
  lockedWrites,
  health,
}
