import { readJsonFile } from '@hearsay/input'
import { asUsage, usageFailure } from '../failure.ts'
import { flagName } from './flag.ts'
import type { Given } from './resolve.ts'

/**
 * Reads the file of `--config`, a JSON object whose keys are flag names (`join-timeout` or
 * `joinTimeout`). An array counts as repeating the flag, and an object, as for `set` or `meta`,
 * becomes KEY=VALUE pairs. Unknown keys are rejected, but flags of other commands are allowed and
 * have no effect.
 */
export function readConfigurationFile(path: string, known: ReadonlyMap<string, string>): Given {
  const given: Record<string, string[]> = {}
  for (const [name, value] of Object.entries(parse(path))) {
    const key = known.get(flagName(name))
    if (key === undefined) {
      const names = [...known.keys()].sort().join(', ')
      throw usageFailure(`${path}: "${name}" is not a setting; expected one of ${names}.`)
    }
    given[key] = [...(given[key] ?? []), ...texts(path, name, value)]
  }
  return given
}

/**
 * Reads a JSON file of at most `maxBytes` (1 MiB by default). Any problem with the file is reported
 * as a usage error.
 */
export function readSettingsFile(path: string, maxBytes?: number): unknown {
  return asUsage(() => readJsonFile(path, maxBytes))
}

function parse(path: string): object {
  const value = readSettingsFile(path)
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value
  throw usageFailure(
    `The file of --config, ${path}, is not a JSON object; expected one, such as {"port": 4001}.`,
  )
}

function texts(path: string, name: string, value: unknown): string[] {
  if (typeof value === 'string') return [value]
  if (typeof value === 'number' || typeof value === 'boolean') return [String(value)]
  if (Array.isArray(value))
    return value.flatMap((each, index) => texts(path, `${name}[${index}]`, each))
  if (typeof value === 'object' && value !== null) {
    const pairs = Object.entries(value)
    return pairs.map(([key, each]) => `${key}=${texts(path, `${name}.${key}`, each).join(',')}`)
  }
  throw usageFailure(
    `${path}: "${name}" is ${String(value)}; it must be a string, number, boolean, list or object.`,
  )
}
