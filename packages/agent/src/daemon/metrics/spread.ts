import type { KeyValueStore, Spread } from '@hearsay/kv'
import type { SpreadJson } from '../../contract/live-schemas.ts'
import type { FailureTracker } from '../diagnosis/failure-tracker.ts'
import type { EventLog } from '../events/event-log.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'

const spreadIntervalMs = 200
/** How many writes are reported at a time. Ask the API about further ones. */
const maxFollowed = 16

interface Replicas {
  readonly list: Pick<AgentMemberlist, 'allMembers'>
  readonly failures: Pick<FailureTracker, 'replicas'>
}

/** Which members have the write, and which of those that should have it do not. */
export function spreadJson(spread: Spread, { list, failures }: Replicas): SpreadJson {
  const present = list.allMembers.filter(
    // One that left no longer needs the write, and others keep no map.
    ({ local, speaks, state }) => speaks?.map === true && state !== 'left' && !local,
  )
  // The protocol forgets failed members, but they lack the write all the same.
  const all = new Set([...present.map(({ name }) => name), ...failures.replicas])
  const holders = new Set(spread.members.map(({ name }) => name))
  return {
    version: spread.version,
    key: spread.key,
    startedAt: new Date(spread.startedAt).toISOString(),
    expected: spread.expected,
    members: spread.members.map(({ name, afterMs }) => ({ name, afterMs: roundedMs(afterMs) })),
    missing: [...all].filter((name) => !holders.has(name)),
  }
}

export interface SpreadEventsOptions extends Replicas {
  readonly store: Pick<KeyValueStore, 'on' | 'off'>
  readonly events: EventLog
}

export class SpreadEvents implements Disposable {
  private readonly options: SpreadEventsOptions
  /** By version, the newest that is not told yet. Bound: `maxFollowed`. */
  private readonly untold = new Map<string, Spread>()
  private timer: NodeJS.Timeout | undefined

  constructor(options: SpreadEventsOptions) {
    this.options = options
    options.store.on('spread', this.follow)
  }

  [Symbol.dispose](): void {
    this.options.store.off('spread', this.follow)
    clearTimeout(this.timer)
    this.untold.clear()
  }

  private readonly follow = (spread: Spread): void => {
    if (!this.untold.has(spread.version) && this.untold.size >= maxFollowed) return
    this.untold.set(spread.version, spread)
    this.timer ??= setTimeout(() => this.tell(), spreadIntervalMs).unref()
  }

  tell(): void {
    clearTimeout(this.timer)
    this.timer = undefined
    const { events } = this.options
    for (const spread of this.untold.values()) {
      events.append({ event: 'spread', ...spreadJson(spread, this.options) })
    }
    this.untold.clear()
  }
}

/** Rounded to the microsecond. Measurements are no finer, and the JSON is shorter. */
export function roundedMs(ms: number): number {
  return Math.round(ms * 1_000) / 1_000
}
