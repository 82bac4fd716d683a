import type { Optional } from '@hearsay/memberlist'
import { checkRange } from './checks.ts'

/**
 * The store's settings. Except for `maxBytes`, they should be the same on all members of a cluster.
 */
export interface KvSettings {
  /**
   * The maximum total size of all keys, values and their overhead. The minimum is 64 KiB. Default:
   * 256 MiB.
   */
  readonly maxBytes: number
  /**
   * How long the store remembers that a key was deleted or has expired. A store that needs the room
   * forgets earlier. The minimum is 1 s. Default: 24 hours.
   */
  readonly tombstoneLifeMs: number
  /**
   * If this machine's clock differs from the other members' clocks by more than this, the store
   * uses their time. With only one other member, it cannot tell which clock is wrong, and warns
   * instead. The minimum is 100 ms. Default: 5 s.
   */
  readonly maxSkewMs: number
  /** How long the store waits for another member's reply before it retries. Default: 2 s. */
  readonly answerMs: number
  /**
   * The shortest time between two comparisons. In a comparison, the store checks another member's
   * entries for writes that it has missed. It may compare sooner with a member whose keys it has
   * not copied completely. Default: 1 s.
   */
  readonly compareMs: number
}

export const defaultKvSettings: KvSettings = {
  maxBytes: 256 * 1_024 * 1_024,
  tombstoneLifeMs: 86_400_000,
  maxSkewMs: 5_000,
  answerMs: 2_000,
  compareMs: 1_000,
}

/**
 * The shortest time for which the tombstone of a delete is kept, even in a full store. By default
 * that is an hour.
 */
export const minTombstoneLifeMs = (settings: KvSettings): number => settings.tombstoneLifeMs / 24

const ranges: Readonly<Record<keyof KvSettings, readonly [number, number]>> = {
  maxBytes: [65_536, Number.MAX_SAFE_INTEGER],
  tombstoneLifeMs: [1_000, 10 * 365 * 86_400_000],
  maxSkewMs: [100, 86_400_000],
  answerMs: [50, 600_000],
  compareMs: [10, 600_000],
}

export function checkSettings(given: Optional<KvSettings>): KvSettings {
  const present = Object.entries(given).filter(([, value]) => value !== undefined)
  const settings = { ...defaultKvSettings, ...Object.fromEntries(present) }
  for (const [name, [min, max]] of Object.entries(ranges)) {
    checkRange(name, settings[name as keyof KvSettings], min, max)
  }
  return settings
}
