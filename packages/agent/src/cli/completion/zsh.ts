import { choicesOf, type Vocabulary, type Word } from './vocabulary.ts'

/**
 * Builds the completion script for zsh. It works both with `source <(…)` after compinit, and as a
 * file named `_hearsay` in a folder of `$fpath`.
 */
export function zshScript({ next, flags }: Vocabulary): string {
  return `#compdef hearsay
_hearsay() {
  local path_='' flagged='' word previous="$words[CURRENT-1]"
  local -a found
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$word" in -*) flagged=yes; break ;; *) path_="\${path_:+$path_ }$word" ;; esac
  done
  if [[ "$PREFIX" == --*=* ]]; then previous="\${PREFIX%%=*}"; compset -P 1 '*='; fi
  case "$path_" in
${[...flags].map(([name, words]) => commandCase(name, words)).join('\n')}
  esac
  if [[ "$PREFIX" == -* ]]; then
    _describe -o flag found
  else
    case "$flagged$path_" in
${[...next].map(([path, words]) => `      '${path}') found=(${described(words)}) ;;`).join('\n')}
      *) _files; return ;;
    esac
    _describe command found
  fi
}
if [[ "$funcstack[1]" == _hearsay ]]; then _hearsay "$@"; else compdef _hearsay hearsay; fi`
}

function commandCase(name: string, flags: readonly Word[]): string {
  const values = choicesOf(flags).map(([flag, words]) => `${flag}) compadd -- ${words}; return ;; `)
  return `    '${name}'|'${name} '*) found=(${described(flags)})
      case "$previous" in ${values.join('')}esac ;;`
}

/** Formats the words as `word:description`, the form that zsh's `_describe` expects. */
function described(words: readonly Word[]): string {
  const quoted = (text: string) => `'${text.replaceAll("'", "'\\''")}'`
  const plain = (text: string) => text.replaceAll('\\', '\\\\').replaceAll(':', '\\:')
  return words
    .map(({ text, meaning }) =>
      quoted(meaning === '' ? plain(text) : `${plain(text)}:${plain(meaning)}`),
    )
    .join(' ')
}
