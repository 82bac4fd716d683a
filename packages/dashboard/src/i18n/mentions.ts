import { members } from '../state/members.ts'

/**
 * Returns the other members and the addresses that one of the agent's English sentences names.
 * The agent has no separate field for them, and a translation must not lose them.
 */
export function mentionsIn(text: string): string[] {
  const words = text.split(/[\s(),"]+/).map((word) => word.replace(/[.:;]$/, ''))
  const isAddress = (word: string) =>
    /^\d+(\.\d+){3}$|^[\w.-]+:\d+$|^\[?[\da-f]*:[\da-f]*:/.test(word)
  const isMember = (word: string) => members.value?.get(word)?.local === false
  return [...new Set(words.filter((word) => isAddress(word) || isMember(word)))].slice(0, 3)
}

/** Returns the names as a Chinese parenthesis, or an empty string if there are none. */
export function concerning(names: readonly string[]): string {
  return names.length === 0 ? '' : `（涉及 ${names.join('、')}）`
}
