import type { Clock } from '../../clock.ts'
import type { Engine } from '../../core/index.ts'
import type { Transport } from '../../transport/transport.ts'
import type { Snapshots } from '../events/snapshot.ts'
import type { Warnings } from '../events/warnings.ts'
import type { UnfinishedWork } from '../messaging/unfinished.ts'
import type { Delegate } from './options.ts'
import type { Prepared } from './preparation.ts'

export interface Parts {
  readonly clock: Clock
  readonly engine: Engine
  readonly prepared: Prepared
  readonly transport: Transport
  readonly delegate: Delegate
  readonly snapshots: Snapshots
  readonly warnings: Warnings
  readonly unfinished: UnfinishedWork
  /** True once shutdown has begun. The engine must then get no new work. */
  readonly isClosed: boolean
}
