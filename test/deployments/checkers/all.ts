import type { Checker, Context } from './checker.ts'
import { claimsNotLost } from './claims-not-lost.ts'
import { claimsOnce } from './claims-once.ts'
import { failover } from './failover.ts'
import { health } from './health.ts'
import { limiter } from './limiter.ts'
import { locks } from './locks.ts'
import { maps } from './maps.ts'
import { presence } from './presence.ts'
import { requests } from './requests.ts'
import { singleton } from './singleton.ts'
import { topics } from './topics.ts'

export const checkers: Readonly<Record<string, (context: Context) => Checker>> = {
  claimsOnce,
  claimsNotLost,
  singleton,
  failover,
  locks,
  topics,
  requests,
  maps,
  limiter,
  presence,
  health,
}
