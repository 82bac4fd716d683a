import type { Optional } from '@hearsay/memberlist'
import { checkRange } from './checks.ts'
import { type DeprecatedSettings, deprecatedDefaults, fromDeprecated } from './deprecated.ts'

/** Settings of the store. All members of a cluster should have the same, except for `maxBytes`. */
export interface KvSettings extends DeprecatedSettings {
  /** How much keys, values and their overhead may take. Default 256 MiB; at least 64 KiB. */
  readonly maxBytes: number
  /** How long a deleted or expired key is remembered. Default 24 h; at least 1 s. */
  readonly tombstoneLifeMs: number
  /** How far our clock may be off before we use the others'. Default 5 s; at least 100 ms. */
  readonly maxSkewMs: number
  /** How long we wait for an answer before we ask again. Default 2 s. */
  readonly answerMs: number
  /** The least time between two comparisons. Default 1 s. */
  readonly compareMs: number
}

export const defaultKvSettings: Readonly<Record<keyof KvSettings, number>> = {
  ...deprecatedDefaults,
  maxBytes: 256 * 1_024 * 1_024,
  tombstoneLifeMs: 86_400_000,
  maxSkewMs: 5_000,
  answerMs: 2_000,
  compareMs: 1_000,
}

/** Even a full store keeps a tombstone for this long: an hour, by default. */
export const leastTombstoneLifeMs = (settings: KvSettings): number => settings.tombstoneLifeMs / 24

type Name = Exclude<keyof KvSettings, keyof DeprecatedSettings>

const ranges: Readonly<Record<Name, readonly [number, number]>> = {
  maxBytes: [65_536, Number.MAX_SAFE_INTEGER],
  tombstoneLifeMs: [1_000, 10 * 365 * 86_400_000],
  maxSkewMs: [100, 86_400_000],
  answerMs: [50, 600_000],
  compareMs: [10, 600_000],
}

export function checkSettings(given: Optional<KvSettings>): KvSettings {
  const present = Object.entries(given).filter(([, value]) => value !== undefined)
  const settings = {
    ...defaultKvSettings,
    ...Object.fromEntries(present),
    ...fromDeprecated(given),
  }
  for (const [name, [least, most]] of Object.entries(ranges)) {
    checkRange(name, settings[name as keyof KvSettings], least, most)
  }
  return settings
}
