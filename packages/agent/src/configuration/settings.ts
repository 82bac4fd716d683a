import {
  lan,
  local,
  MemberlistError,
  type SettingDefinition,
  type SettingName,
  type Settings,
  settingDefinitions,
  wan,
} from '@hearsay/memberlist'
import { resolveSettings } from '@hearsay/memberlist/internal'
import { usageFailure } from '../failure.ts'
import { collected } from './flag.ts'
import { Refusal } from './refusal.ts'

export const profiles = { lan, wan, local } as const
export type ProfileName = keyof typeof profiles
export const profileNames = ['lan', 'wan', 'local'] as const

const definitions: Readonly<Record<string, SettingDefinition>> = settingDefinitions

/**
 * Parses the NAME=VALUE pairs of `--set`. Ranges are checked here already, so that an error can
 * quote the user's text.
 */
export function readSettings(texts: readonly string[]): Partial<Settings> {
  return Object.fromEntries(texts.map(readSetting))
}

function readSetting(text: string): readonly [name: string, value: number | boolean] {
  const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(text) ?? []
  const refused = (takes: string) => new Refusal(takes, `"${text}"`)
  const definition = Object.hasOwn(definitions, name) ? definitions[name] : undefined
  if (definition === undefined) {
    throw refused(`NAME=VALUE with one of ${Object.keys(definitions).join(', ')}`)
  }
  if (typeof definition.default === 'boolean') {
    if (value === 'true' || value === 'false') return [name, value === 'true']
    throw refused(`true or false for ${name}`)
  }
  const { min = 0, max = Number.MAX_SAFE_INTEGER } = definition
  const number = /^\d{1,16}$/.test(value) ? Number(value) : Number.NaN
  if (number >= min && number <= max) return [name, number]
  throw refused(`a whole number from ${min} to ${max} for ${name}`)
}

/** Applies the individual settings on top of the profile, and validates the combination. */
export function effectiveSettings(profile: ProfileName, single: Partial<Settings>): Settings {
  try {
    return resolveSettings({ ...profiles[profile](), ...single })
  } catch (error) {
    if (!(error instanceof MemberlistError)) throw error
    const given = Object.entries(single).map(([name, value]) => `--set ${name}=${value}`)
    throw usageFailure(`--profile ${profile} ${given.join(' ')}: ${error.message}`)
  }
}

export function settingNames(): SettingName[] {
  return Object.keys(settingDefinitions) as SettingName[]
}

export const settingsFlag = collected(
  'NAME=VALUE',
  'change one gossip setting, such as probeIntervalMs=2000',
  readSettings,
)
