import { choicesOf, type Vocabulary, type Word } from './vocabulary.ts'

/**
 * Builds the completion script for bash, which cannot show descriptions. If no word matches, bash
 * completes file names.
 */
export function bashScript({ next, flags }: Vocabulary): string {
  return `_hearsay() {
  local current="\${COMP_WORDS[COMP_CWORD]}" previous="\${COMP_WORDS[COMP_CWORD-1]}"
  local path='' word words='' flags='' flagged=''
  # bash splits --flag=value into three words.
  if [[ "$current" == = ]]; then current=''
  elif [[ "$previous" == = ]]; then previous="\${COMP_WORDS[COMP_CWORD-2]}"; fi
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$word" in -*) flagged=yes; break ;; *) path="\${path:+$path }$word" ;; esac
  done
  case "$path" in
${[...flags].map(([name, words]) => commandCase(name, words)).join('\n')}
  esac
  if [[ -z "$words" && "$current" == -* ]]; then words="$flags"
  elif [[ -z "$words" ]]; then
    case "$flagged$path" in
${[...next].map(([path, words]) => `      '${path}') words='${texts(words)}' ;;`).join('\n')}
    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _hearsay hearsay`
}

function commandCase(name: string, flags: readonly Word[]): string {
  const values = choicesOf(flags).map(([flag, words]) => `${flag}) words='${words}' ;; `)
  return `    '${name}'|'${name} '*) flags='${texts(flags)}'
      case "$previous" in ${values.join('')}esac ;;`
}

function texts(words: readonly Word[]): string {
  return words.map(({ text }) => text).join(' ')
}
