import { isEmptyList, isServiceLink, splitList } from '@hearsay/input'
import { usageFailure } from '../failure.ts'
import { checkEncoding } from './as-typed.ts'
import { environmentName, type Flag, type Flags, flagName, type Values } from './flag.ts'
import { Refusal, readGiven } from './refusal.ts'

export type Source = 'flag' | 'environment' | 'file' | 'default'

export interface Origin {
  readonly source: Source
  readonly label: string
}

export interface Resolved<F extends Flags> {
  readonly values: Values<F>
  readonly origins: { readonly [Name in keyof F]: Origin }
  /** The values as the user wrote them, without defaults. */
  readonly texts: Given
  /** Warnings for the user, for example about a variable that was ignored. */
  readonly notes: readonly string[]
}

/** The unparsed values of each flag, by the flag's key. */
export type Given = Readonly<Record<string, readonly string[]>>

export interface Layers {
  readonly commandLine: Given
  readonly environment: Readonly<Record<string, string | undefined>>
  /** The configuration files, in the order in which they apply. */
  readonly files?: readonly { readonly path: string; readonly given: Given }[]
}

/**
 * The flags that protect the cluster or its data. Another flag may be overridden by repeating it,
 * or unset by an empty list in a file. For these flags both are errors, so that no template or
 * wrapper script turns them off by mistake.
 */
const protections = new Set([
  ...['key', 'keyringFile', 'token', 'label', 'requireJoin', 'dataDir'],
  ...['readToken', 'metricsToken', 'httpTlsCert', 'httpTlsKey', 'caFile'],
  ...['transport', 'tlsCert', 'tlsKey', 'tlsCa', 'tlsServerName'],
  ...['acks', 'ifAbsent', 'ifVersion', 'prefix', 'file'],
])

/**
 * Determines the value of every flag. The command line overrides the environment, which overrides
 * the files.
 * @throws CommandFailure with exit code 2 if a value is invalid. The message gives the expected
 * form, and never shows the value of a secret flag.
 */
export function resolveFlags<F extends Flags>(flags: F, layers: Layers): Resolved<F> {
  const values: Record<string, unknown> = {}
  const origins: Record<string, Origin> = {}
  const given: Record<string, readonly string[]> = {}
  const notes: string[] = []
  for (const [key, flag] of Object.entries(flags)) {
    const { lists, origin } = find(key, flag, layers, notes)
    const texts = lists.length === 0 ? undefined : lists.flat()
    for (const list of lists) notes.push(...overriddenRepeats(key, flag, list, origin))
    if (key === 'set' || key === 'config') notes.push(...replacedSources(key, origin, layers))
    origins[key] = origin
    values[key] = texts === undefined ? flag.initial : readOrRefuse(flag, texts, origin)
    if (texts !== undefined) given[key] = texts
  }
  return { values, origins, texts: given, notes } as unknown as Resolved<F>
}

/** Returns the flag's values from the source that wins, with one list for each file. */
function find(
  key: string,
  flag: Flag<unknown>,
  { commandLine, environment, files = [] }: Layers,
  notes: string[],
): { lists: (readonly string[])[]; origin: Origin } {
  const split = (texts: readonly string[]) => (flag.commas ? texts.flatMap(splitList) : texts)
  const given = commandLine[key]
  if (given !== undefined) {
    return { lists: [split(given)], origin: { source: 'flag', label: `--${flagName(key)}` } }
  }
  const variables = [key, ...flag.aliases].map(environmentName).filter((name) => environment[name])
  for (const name of variables) {
    const text = environment[name] ?? ''
    if (isServiceLink(name, text)) {
      notes.push(`${name} is ignored: ${text} is what Kubernetes sets for a service of that name.`)
      continue
    }
    checkEncoding(text, name)
    for (const other of variables.filter((each) => environment[each] !== text))
      notes.push(`${other} is ignored, because ${name} is set too.`)
    const lists = key === 'join' && isEmptyList(text) ? [] : [flag.partsOf(text)]
    return { lists, origin: { source: 'environment', label: name } }
  }
  const filed = files.flatMap(({ path, given: { [key]: texts } }) =>
    texts && (split(texts).length > 0 || protections.has(key)) ? { path, list: split(texts) } : [],
  )
  // Lists add up, as in Consul. A later file replaces the gossip keys, since the old ones may have
  // leaked.
  const used = flag.repeatable && !flag.secret ? filed : filed.slice(-1)
  if (used.length === 0) return { lists: [], origin: { source: 'default', label: 'default' } }
  const label = `${used.map(({ path }) => path).join(', ')}: ${flagName(key)}`
  return { lists: used.map(({ list }) => list), origin: { source: 'file', label } }
}

/** Warns if one source gives a flag, or a NAME=VALUE pair, several values of which the last wins. */
function overriddenRepeats(
  key: string,
  flag: Flag<unknown>,
  list: readonly string[],
  { label }: Origin,
): string[] {
  const texts = [...new Set(list)]
  const ignored = 'is given more than once, and only its last value applies.'
  if (key === 'set' || key === 'meta') {
    const names = texts.map((text) => text.split('=')[0])
    const repeats = new Set(names.filter((name, index) => names.indexOf(name) < index))
    return [...repeats].map((name) => `${label} ${name} ${ignored}`)
  }
  if (flag.repeatable || texts.length < 2) return []
  if (!protections.has(key)) return [`${label} ${ignored}`]
  throw usageFailure(`${label} is given ${texts.length} different values; expected one.`)
}

/**
 * Warns about the sources of a list that a stronger source replaces. For example, a single `--set`
 * flag replaces all settings in `HEARSAY_SET` and in the configuration file. We do not merge them,
 * because that could activate an insecure setting that the user has forgotten.
 */
function replacedSources(key: string, used: Origin, { environment, files = [] }: Layers): string[] {
  const variable = environmentName(key)
  const filed = used.source === 'file' ? [] : files.filter(({ given }) => given[key]?.length)
  return [
    ...(used.source === 'flag' && environment[variable] ? [variable] : []),
    ...filed.map(({ path }) => `${path}: ${key}`),
  ].map(
    (label) =>
      `${label} is ignored, because ${used.label} replaces it as a whole. Put all settings in one of the two.`,
  )
}

function readOrRefuse(flag: Flag<unknown>, texts: readonly string[], origin: Origin): unknown {
  const quoted = flag.secret ? 'a value that is not shown' : `"${texts.at(-1) ?? ''}"`
  const read = (): unknown => {
    if (texts.length === 0) throw new Refusal('at least one value', 'empty')
    return flag.read(texts)
  }
  return readGiven(origin.label, read, quoted)
}

/**
 * Matches the names of the variables that Kubernetes sets for each Service. For a Service whose
 * name begins with `hearsay`, they look like our own variables.
 */
const serviceLink = /_SERVICE_(HOST|PORT)(_|$)|_PORT(_|$)/

/**
 * Returns a warning for each `HEARSAY_` variable that is not in `known`, because it is probably a
 * typo. It is not an error, because another program may use that name. Variables that look as if
 * Kubernetes set them for a Service get no warning.
 * @param known the flag names, in the form that `flagName` returns
 */
export function unknownVariableWarnings(
  environment: Readonly<Record<string, string | undefined>>,
  known: Iterable<string>,
): string[] {
  const names = new Set([...known].map(environmentName))
  return Object.keys(environment)
    .filter((name) => name.startsWith('HEARSAY_') && !names.has(name) && !serviceLink.test(name))
    .map((name) => `${name} is ignored: no setting has that name.`)
}
