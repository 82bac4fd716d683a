import { splitList } from '@hearsay/input'
import { Refusal } from './refusal.ts'

/**
 * The definition of one flag: its help text, its default and its parser. The same parser reads
 * values from the command line, the environment and the configuration file.
 */
export interface Flag<Value> {
  /** The placeholder for the flag's value in `--help`. It is undefined for a boolean flag. */
  readonly placeholder: string | undefined
  readonly meaning: string
  readonly defaultText: string | undefined
  /**
   * Parses the flag's values, with one string for each occurrence. A flag that is not repeatable
   * uses only the last string.
   */
  readonly read: (texts: readonly string[]) => Value
  readonly initial: Value
  readonly repeatable: boolean
  /**
   * Whether commas also separate values on the command line and in the configuration file, and not
   * only in environment variables.
   */
  readonly commas: boolean
  readonly partsOf: (text: string) => readonly string[]
  /** Whether the value is hidden in error messages and in the output of `--check`. */
  readonly secret: boolean
  readonly short: string | undefined
  readonly aliases: readonly string[]
  readonly choices: readonly string[] | undefined
}

export type Flags = Readonly<Record<string, Flag<unknown>>>
export type ValueOf<F> = F extends Flag<infer Value> ? Value : never
export type Values<F extends Flags> = { readonly [Name in keyof F]: ValueOf<F[Name]> }

type Extras = Partial<
  Pick<Flag<unknown>, 'secret' | 'short' | 'aliases' | 'choices' | 'commas' | 'partsOf'>
>

const plain = {
  placeholder: undefined,
  defaultText: undefined,
  repeatable: false,
  commas: false,
  partsOf: (text: string) => [text],
  secret: false,
  short: undefined,
  aliases: [],
  choices: undefined,
}

export function single<Value>(
  placeholder: string,
  meaning: string,
  read: (text: string) => Value,
  extras: Extras & { readonly defaultText?: string } = {},
): Flag<Value | undefined> {
  return { ...plain, placeholder, meaning, initial: undefined, read: last(read), ...extras }
}

export function defaulted<Value>(
  placeholder: string,
  meaning: string,
  read: (text: string) => Value,
  defaultText: string,
  extras: Extras = {},
): Flag<Value> {
  const initial = read(defaultText)
  return { ...plain, placeholder, meaning, initial, read: last(read), defaultText, ...extras }
}

export function choice<const Word extends string>(
  placeholder: string,
  meaning: string,
  choices: readonly Word[],
  defaultText: NoInfer<Word>,
): Flag<Word> {
  return defaulted(placeholder, meaning, oneOf(choices), defaultText, { choices })
}

export function repeated<Value>(
  placeholder: string,
  meaning: string,
  read: (text: string) => Value,
  extras: Extras = {},
): Flag<readonly Value[]> {
  return collected(placeholder, meaning, (texts) => texts.map(read), extras)
}

/** Defines a repeatable flag whose occurrences are parsed together into a single value. */
export function collected<Value>(
  placeholder: string,
  meaning: string,
  read: (texts: readonly string[]) => Value,
  extras: Extras = {},
): Flag<Value> {
  const many = { repeatable: true, partsOf: splitList }
  return { ...plain, ...many, placeholder, meaning, initial: read([]), read, ...extras }
}

export function toggle(meaning: string): Flag<boolean> {
  return { ...plain, meaning, initial: false, read: last(readSwitch) }
}

function last<Value>(read: (text: string) => Value): (texts: readonly string[]) => Value {
  return (texts) => read(texts.at(-1) ?? '')
}

function readSwitch(text: string): boolean {
  if (['true', '1', 'yes', 'on'].includes(text.toLowerCase())) return true
  if (['false', '0', 'no', 'off'].includes(text.toLowerCase())) return false
  throw new Refusal('true or false')
}

export function oneOf<const Word extends string>(words: readonly Word[]): (text: string) => Word {
  return (text) => {
    const found = words.find((word) => word === text)
    if (found === undefined) throw new Refusal(`one of ${words.join(', ')}`)
    return found
  }
}

export function someOf(words: readonly string[]): (text: string) => readonly string[] {
  return (text) => {
    const given = splitList(text)
    const strange = given.find((word) => !words.includes(word))
    if (given.length > 0 && strange === undefined) return given
    const takes = `one or more of ${words.join(', ')}, separated by commas`
    throw new Refusal(takes, `"${strange ?? text}"`)
  }
}

export function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN
    if (!(value >= min && value <= max)) throw new Refusal(`a whole number from ${min} to ${max}`)
    return value
  }
}

/** Converts a key such as `joinTimeout` into its flag name, `join-timeout`. */
export function flagName(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/** Converts a key such as `joinTimeout` into its environment variable, `HEARSAY_JOIN_TIMEOUT`. */
export function environmentName(key: string): string {
  return `HEARSAY_${flagName(key).replaceAll('-', '_').toUpperCase()}`
}
