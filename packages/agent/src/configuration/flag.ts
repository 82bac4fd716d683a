import { splitList } from '@hearsay/input'
import { Refusal } from './refusal.ts'

/**
 * One flag: its name, what it takes, and how its text becomes a value. The command line, the
 * environment and the configuration file all use the same reader.
 */
export interface Flag<Value> {
  /** The placeholder for the value in `--help`. A switch has none. */
  readonly placeholder: string | undefined
  readonly meaning: string
  readonly defaultText: string | undefined
  /** Reads the given texts in order. A flag that cannot be repeated has just one. */
  readonly read: (texts: readonly string[]) => Value
  readonly initial: Value
  readonly repeatable: boolean
  /** Whether commas separate values on the command line and in the file, too. */
  readonly commas: boolean
  readonly partsOf: (text: string) => readonly string[]
  /** Secret: shown neither in messages nor by `--check`. */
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

/** A flag that may be given several times, and whose texts together make one value. */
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
    const takes = `one or more of ${words.join(', ')}, parted by commas`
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

/** `joinTimeout` as a command line flag: `join-timeout`. */
export function flagName(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/** `joinTimeout` as an environment variable: `HEARSAY_JOIN_TIMEOUT`. */
export function environmentName(key: string): string {
  return `HEARSAY_${flagName(key).replaceAll('-', '_').toUpperCase()}`
}
