import { type Flags, flagName } from '../../configuration/flag.ts'

interface CommandSummary {
  readonly name: string
  readonly summary: string
  readonly flags: Flags
}

export interface Word {
  readonly text: string
  readonly meaning: string
  /** The flag's one-letter form. This field and the next two are set only if the word is a flag. */
  readonly short?: string | undefined
  readonly takesValue?: boolean
  readonly values?: readonly string[] | undefined
}

/**
 * The words that can be completed after each command. The completion scripts of all shells are
 * generated from this.
 */
export interface Vocabulary {
  /**
   * The words that can follow each command. The key is the command typed so far, or the empty
   * string directly after `hearsay`.
   */
  readonly next: ReadonlyMap<string, readonly Word[]>
  /**
   * The flags of each command. Subcommands such as `sim list` come before their parent, because the
   * scripts use the first match.
   */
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
    const words = next.getOrInsert(path, [])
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
