import { hash } from 'node:crypto'
import type { Settings } from '@hearsay/memberlist'
import { addressText, type GivenAddress } from '../configuration/address.ts'
import type { Flag, Flags } from '../configuration/flag.ts'
import { flagName } from '../configuration/flag.ts'
import type { Override } from '../configuration/gossip.ts'
import { keyId } from '../configuration/key.ts'
import type { Resolved } from '../configuration/resolve.ts'
import { type profiles, settingNames } from '../configuration/settings.ts'
import { printable } from '../output/printable.ts'
import type { ConfigJson } from './schemas.ts'

/** One value of the effective configuration, with its source. A secret's value is hidden. */
export type ReportedValue = ConfigJson['values'][number]

const notReported = new Set(['config', 'output', 'color', 'set', 'check'])

export function reportValues<F extends Flags>(flags: F, resolved: Resolved<F>): ReportedValue[] {
  return Object.entries(flags)
    .filter(([key]) => !notReported.has(key))
    .map(([key, flag]) => {
      const origin = resolved.origins[key] ?? { source: 'default', label: 'default' }
      const shown =
        origin.source === 'default'
          ? (flag.defaultText ?? plainValue(key, flag, flag.initial))
          : plainValue(key, flag, resolved.values[key])
      return { name: flagName(key), value: shown, source: origin.source, label: origin.label }
    })
}

/** Lists every protocol setting with its source: the flag that overrides it, or the profile. */
export function reportSettings(
  profile: keyof typeof profiles,
  settings: Settings,
  overrides: readonly Override[],
): ReportedValue[] {
  return settingNames().map((name) => {
    const value = settings[name]
    const override = overrides.findLast(({ given }) => name in given)
    if (override !== undefined) return { name, value, ...override.origin }
    return { name, value, source: 'profile', label: `profile ${profile}` }
  })
}

/**
 * Updates the report with the gossip keys in use, since a saved keyring or a rotation may have
 * replaced the configured ones. Configured keys that are not in use are listed as `unused-key`.
 * @param path the file in which the keys are saved
 */
export function withKeysInEffect(
  values: readonly ReportedValue[],
  keys: readonly Uint8Array[],
  path: string | undefined,
): ReportedValue[] {
  const ids = keys.map(keyId)
  const origin =
    path === undefined ? { source: 'rotation', label: 'rotation' } : { source: 'file', label: path }
  return values.flatMap((given) => {
    if (given.name !== 'key' || idsIn(given.value).join() === ids.join()) return given
    const unused = idsIn(given.value).filter((id) => !ids.includes(id))
    return [
      { name: 'key', value: ids.map(withId), ...origin },
      ...(unused.length > 0 ? [{ ...given, name: 'unused-key', value: unused.map(withId) }] : []),
    ]
  })
}

function plainValue(key: string, flag: Flag<unknown>, value: unknown): unknown {
  if (key === 'coordinator' && typeof value === 'string') return withId(coordinatorId(value))
  if (flag.secret) return hidden(value)
  if (value instanceof Uint8Array) return printable(new TextDecoder().decode(value))
  if (typeof value === 'object' && value !== null && 'host' in value) {
    const { host, port } = value as GivenAddress
    return port === undefined ? host : addressText(host, port)
  }
  return value ?? null
}

function hidden(value: unknown): unknown {
  if (Array.isArray(value)) {
    return value.map((key: unknown) => withId(key instanceof Uint8Array ? keyId(key) : '?'))
  }
  return value === undefined ? null : '(hidden)'
}

function withId(id: string): string {
  return `(hidden, id ${id})`
}

/** Extracts the ids from the reported value of a secret flag, such as `(hidden, id 3f2a)`. */
export function idsIn(value: unknown): string[] {
  return [value].flat().flatMap((each) => /^\(hidden, id (\w+)\)$/.exec(String(each))?.[1] ?? [])
}

/** A hash that identifies a coordinator by server and database, without credentials or options. */
export function coordinatorId(url: string): string {
  const place = url.replace(/^[^:]*:\/\/(.*@)?/s, '').replace(/\?.*/s, '')
  return hash('sha256', place, 'hex').slice(0, 16)
}
