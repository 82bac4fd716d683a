import { decodeText, parseJsonInput, readInputFile, readJsonFile } from '@hearsay/input'
import { closest } from '@hearsay/memberlist/internal'
import { asUsage, usageFailure } from '../failure.ts'
import { checkJsonIsExact } from './as-typed.ts'
import { flagName } from './flag.ts'
import type { Given } from './resolve.ts'

/**
 * Reads the file of `--config`, a JSON object whose keys are flag names (`join-timeout` or
 * `joinTimeout`). An array counts as repeating the flag, and an object, as for `set` or `meta`,
 * becomes KEY=VALUE pairs. Unknown keys are rejected. Flags of other commands are allowed, because
 * all commands may share one file.
 * @param known maps the flag names of all commands to their keys
 * @param effective the flag names to suggest. Any other key gets a warning in `notes`
 */
export function readConfigurationFile(
  path: string,
  known: ReadonlyMap<string, string>,
  effective: readonly string[],
): { path: string; given: Given; notes: string[] } {
  const given: Record<string, string[]> = {}
  const notes: string[] = []
  for (const [name, value] of Object.entries(parse(path))) {
    const key = known.get(flagName(name))
    if (key === undefined) {
      const hint = suggestion(name, effective) ?? '`hearsay agent --help` lists the settings.'
      throw usageFailure(`${path}: "${name}" is not a setting.`, hint)
    }
    if (key === 'config') {
      notes.push(`${path}: "${name}" is ignored: a file cannot name another. Repeat --config.`)
      continue
    }
    if (!effective.includes(flagName(name))) {
      const hint = soundsLikeJoin(name) ? ` ${suggestion(name, effective)}` : ''
      notes.push(`${path}: "${name}" has no effect on the agent: it is for other commands.${hint}`)
    }
    given[key] = [...(given[key] ?? []), ...texts(path, name, value)]
  }
  return { path, given, notes }
}

/** Whether the name is what other products call the addresses to join. */
export function soundsLikeJoin(name: string): boolean {
  return /^(seed|node|peer)s$|^seed([-_]?(nodes|hosts))?$|^hosts$/i.test(name)
}

function suggestion(name: string, names: readonly string[]): string | undefined {
  const meant = soundsLikeJoin(name) ? 'join' : closest(name.slice(0, 50), names)
  return meant && `Did you mean "${meant}"?`
}

/**
 * Reads a JSON file of at most `maxBytes` (1 MiB by default). Any problem with the file is reported
 * as a usage error.
 */
export function readSettingsFile(path: string, maxBytes?: number): unknown {
  return asUsage(() => readJsonFile(path, maxBytes))
}

const tokenSettings = ['token', 'readToken', 'read-token', 'metricsToken', 'metrics-token']
const textSettings = new Set(['name', 'label', 'meta', 'key', 'prefix', ...tokenSettings])

function parse(path: string): object {
  const json = asUsage(() => decodeText(readInputFile(path), path))
  const value = asUsage(() => parseJsonInput(json, path))
  checkJsonIsExact(json, path, (name) => textSettings.has(name))
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value
  throw usageFailure(
    `The file of --config, ${path}, is not a JSON object; expected one, such as {"port": 4001}.`,
  )
}

/** Converts a JSON value into the texts that a flag would be given. `path` names it in errors. */
export function texts(path: string, name: string, value: unknown): string[] {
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
