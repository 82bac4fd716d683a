import type { Vocabulary } from './vocabulary.ts'

/**
 * Builds the completion script for fish. Like the other scripts, it completes file names where no
 * fixed word is expected.
 */
export function fishScript({ next, flags }: Vocabulary): string {
  const lines = [helpers([...flags.keys()])]
  for (const [path, words] of next) {
    const condition = `-n ${quoted(`string match -q -- '${path}' (__hearsay_path)`)}`
    lines.push(`complete -c hearsay ${condition} -f`)
    for (const { text, meaning } of words) {
      const about = meaning === '' ? '' : ` -d ${quoted(meaning)}`
      lines.push(`complete -c hearsay ${condition} -a ${text}${about}`)
    }
  }
  for (const [name, words] of flags) {
    const condition = `-n ${quoted(`string match -q -- '${name}' (__hearsay_command)`)}`
    for (const { meaning, short, takesValue, text, values } of words) {
      const letter = short === undefined ? '' : ` -s ${short}`
      // A flag with fixed choices completes to those choices. Any other flag with a value completes
      // file names.
      const taken = values ? ` -x -a ${quoted(values.join(' '))}` : takesValue ? ' -r -F' : ''
      const parts = `${condition} -l ${text.slice(2)}${letter}${taken} -d ${quoted(meaning)}`
      lines.push(`complete -c hearsay ${parts}`)
    }
  }
  return lines.join('\n')
}

/**
 * Returns the helper functions of the fish script. `__hearsay_path` prints the subcommand typed so
 * far. After a flag, it puts `flagged` in front, so that no further subcommand is offered.
 * `__hearsay_command` prints the command whose flags should be offered.
 */
function helpers(names: readonly string[]): string {
  return `function __hearsay_words
  set -l path
  for word in (commandline -opc)[2..]
    string match -q -- '-*' $word; and echo flagged; and break
    set -a path $word
  end
  echo "$path"
end
function __hearsay_path
  string join '' -- (__hearsay_words)
end
function __hearsay_command
  switch (__hearsay_words)[-1]
${names.map((name) => `    case '${name}' '${name} *'\n      echo '${name}'`).join('\n')}
  end
end`
}

function quoted(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`
}
