import type { KeyValueStore, Spread } from '@hearsay/kv'
import type { SpreadJson } from '../../contract/live-schemas.ts'
import type { FailureTracker } from '../diagnosis/failure-tracker.ts'
import type { EventLog } from '../events/event-log.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'

const spreadIntervalMs = 200
/**
 * The maximum number of `spread` events per `spreadIntervalMs`. Each event reports how far one
 * traced write has replicated. Further writes get no event, but clients can query `GET /v1/spread`.
 */
const maxFollowed = 16

interface Replicas {
  readonly list: Pick<AgentMemberlist, 'allMembers'>
  readonly failures: Pick<FailureTracker, 'replicas'>
}

/**
 * Describes how far a write has replicated: the members that have it, and the members that are
 * still missing it.
 */
export function spreadJson(spread: Spread, { list, failures }: Replicas): SpreadJson {
  const present = list.allMembers.filter(
    // Skip members that have left or have no key/value store, because they do not need the write.
    ({ local, speaks, state }) => speaks?.map === true && state !== 'left' && !local,
  )
  // Include failed members that the protocol has already forgotten, because they are still missing
  // the write.
  const all = new Set([...present.map(({ name }) => name), ...failures.replicas])
  const holders = new Set(spread.members.map(({ name }) => name))
  return {
    version: spread.version,
    key: spread.key,
    startedAt: new Date(spread.startedAt).toISOString(),
    expected: spread.expected,
    members: spread.members.map(({ name, afterMs }) => ({ name, afterMs: roundedMs(afterMs) })),
    missing: [...all.difference(holders)],
  }
}

export interface SpreadEventsOptions extends Replicas {
  readonly store: Pick<KeyValueStore, 'on' | 'off'>
  readonly events: EventLog
}

export class SpreadEvents implements Disposable {
  private readonly options: SpreadEventsOptions
  /**
   * The replication progress that the next `spread` events will report, by the version of the
   * write. It has at most `maxFollowed` entries.
   */
  private readonly pending = new Map<string, Spread>()
  private timer: NodeJS.Timeout | undefined

  constructor(options: SpreadEventsOptions) {
    this.options = options
    options.store.on('spread', this.follow)
  }

  [Symbol.dispose](): void {
    this.options.store.off('spread', this.follow)
    clearTimeout(this.timer)
    this.pending.clear()
  }

  private readonly follow = (spread: Spread): void => {
    if (!this.pending.has(spread.version) && this.pending.size >= maxFollowed) return
    this.pending.set(spread.version, spread)
    this.timer ??= setTimeout(() => this.flush(), spreadIntervalMs).unref()
  }

  flush(): void {
    clearTimeout(this.timer)
    this.timer = undefined
    const { events } = this.options
    for (const spread of this.pending.values()) {
      events.append({ event: 'spread', ...spreadJson(spread, this.options) })
    }
    this.pending.clear()
  }
}

/**
 * Rounds milliseconds to three decimals, which shortens the JSON. Measurements are not more precise
 * than that.
 */
export function roundedMs(ms: number): number {
  return Math.round(ms * 1_000) / 1_000
}
