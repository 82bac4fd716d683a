import { type Flags, flagName } from '../../configuration/flag.ts'

interface CommandSummary {
  readonly name: string
  readonly summary: string
  readonly flags: Flags
}

export interface Word {
  readonly text: string
  readonly meaning: string
  /** Only for flags: the short form, whether a value follows, and the values to choose from. */
  readonly short?: string | undefined
  readonly takesValue?: boolean
  readonly values?: readonly string[] | undefined
}

/** The words that may follow, by the command words so far. The scripts of all shells are built from it. */
export interface Vocabulary {
  /** The commands that may follow `hearsay` itself (the empty path) or a group. */
  readonly next: ReadonlyMap<string, readonly Word[]>
  /** The flags of each command. `sim list` comes before `sim`, because the first match is taken. */
  readonly flags: ReadonlyMap<string, readonly Word[]>
}

const help: Word = { text: '--help', meaning: 'show the help', short: 'h' }

export function vocabularyOf(
  commands: readonly CommandSummary[],
  groups: Readonly<Record<string, { readonly summary: string }>>,
  operands: Readonly<Record<string, readonly string[]>>,
): Vocabulary {
  const next = new Map<string, Word[]>()
  const flags = new Map<string, Word[]>()
  const add = (path: string, text: string, meaning: string) => {
    const words = next.get(path) ?? []
    next.set(path, words)
    if (!words.some((word) => word.text === text)) words.push({ text, meaning })
  }
  for (const { name, summary, flags: all } of commands) {
    const [first = '', second] = name.split(' ')
    add('', first, groups[first]?.summary ?? summary)
    if (second !== undefined) add(first, second, summary)
    const words = Object.entries(all).map(([key, { choices, meaning, placeholder, short }]) => {
      const takesValue = placeholder !== undefined
      return { text: `--${flagName(key)}`, meaning, short, takesValue, values: choices }
    })
    flags.set(name, [...words, help])
  }
  for (const group of Object.keys(groups)) flags.set(group, [help])
  for (const [name, values] of Object.entries(operands)) {
    for (const value of values) add(name, value, '')
  }
  const deepestFirst = [...flags].sort(([a], [b]) => b.split(' ').length - a.split(' ').length)
  const version: Word = { text: '--version', meaning: 'print the version', short: 'V' }
  return { next, flags: new Map([...deepestFirst, ['', [version, help]]]) }
}

/** The flags that have a fixed set of values, each as a shell pattern such as `--output|-o`. */
export function choicesOf(flags: readonly Word[]): [pattern: string, values: string][] {
  return flags.flatMap(({ text, short, values }) =>
    values === undefined
      ? []
      : [[short === undefined ? text : `${text}|-${short}`, values.join(' ')]],
  )
}
