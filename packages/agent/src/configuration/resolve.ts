import { isEmptyList, isServiceLink, splitList } from '@hearsay/input'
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
  readonly file?: { readonly path: string; readonly given: Given } | undefined
}

/**
 * An empty list or object in the configuration file means "not set", except for these flags. They
 * protect the cluster or its data, so a template that lacks their value must not turn them off.
 */
const protections = new Set([
  ...['key', 'keyringFile', 'token', 'label', 'requireJoin', 'dataDir'],
  ...['transport', 'tlsCert', 'tlsKey', 'tlsCa', 'tlsServerName'],
  ...['acks', 'ifAbsent', 'ifVersion', 'prefix'],
])

/**
 * Determines the value of every flag. The command line overrides the environment, which overrides
 * the file.
 * @throws CommandFailure with exit code 2 if a value is invalid. The message gives the expected
 * form, and never shows the value of a secret flag.
 */
export function resolveFlags<F extends Flags>(flags: F, layers: Layers): Resolved<F> {
  const values: Record<string, unknown> = {}
  const origins: Record<string, Origin> = {}
  const given: Record<string, readonly string[]> = {}
  const notes: string[] = []
  for (const [key, flag] of Object.entries(flags)) {
    const { texts, origin } = find(key, flag, layers, notes)
    if (key === 'set') notes.push(...replacedSettings(origin, layers))
    origins[key] = origin
    values[key] = texts === undefined ? flag.initial : readOrRefuse(flag, texts, origin)
    if (texts !== undefined) given[key] = texts
  }
  return { values, origins, texts: given, notes } as unknown as Resolved<F>
}

function find(
  key: string,
  flag: Flag<unknown>,
  layers: Layers,
  notes: string[],
): { texts: readonly string[] | undefined; origin: Origin } {
  const split = (texts: readonly string[]) => (flag.commas ? texts.flatMap(splitList) : texts)
  const given = layers.commandLine[key]
  if (given !== undefined) {
    return { texts: split(given), origin: { source: 'flag', label: `--${flagName(key)}` } }
  }
  for (const name of [key, ...flag.aliases].map(environmentName)) {
    const text = layers.environment[name]
    if (text === undefined || text === '') continue
    if (isServiceLink(name, text)) {
      notes.push(`${name} is ignored: ${text} is what Kubernetes sets for a service of that name.`)
      continue
    }
    const texts = key === 'join' && isEmptyList(text) ? undefined : flag.partsOf(text)
    return { texts, origin: { source: 'environment', label: name } }
  }
  const filed = layers.file?.given[key]
  if (layers.file !== undefined && filed !== undefined) {
    const label = `${layers.file.path}: ${flagName(key)}`
    const texts = split(filed)
    if (texts.length > 0 || protections.has(key))
      return { texts, origin: { source: 'file', label } }
  }
  return { texts: undefined, origin: { source: 'default', label: 'default' } }
}

/**
 * Warns about settings that are ignored. For example, a single `--set` flag replaces all settings
 * in `HEARSAY_SET` and in the configuration file. We do not merge them, because that could activate
 * an insecure setting that the user has forgotten.
 */
function replacedSettings(used: Origin, { environment, file }: Layers): string[] {
  const sources = [
    ...(environment['HEARSAY_SET'] ? ['HEARSAY_SET'] : []),
    ...(file?.given['set']?.length ? [`${file.path}: set`] : []),
  ]
  return sources
    .filter((label) => label !== used.label)
    .map(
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
