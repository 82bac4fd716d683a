// Translates the command and flag names of Consul, etcdctl and shells into ours. An alias is listed
// only if it does the same as our command. For example, Consul's `keyring -use` changes every
// member, so it is not an alias of `keys use`, which changes one.
import { flagName } from '../../configuration/flag.ts'
import type { NamedCommand } from './command.ts'

const commandSpellings: Readonly<Record<string, readonly string[]>> = {
  '--version': ['version'],
  members: ['member list'],
  forget: ['force-leave'],
  'kv get': ['get'],
  'kv put': ['put', 'kv set'],
  'kv del': ['del', 'kv delete', 'kv rm'],
  'kv list': ['kv ls', 'kv get -keys'],
  'kv watch': ['watch'],
  'kv export': ['snapshot save'],
  'map set': ['map put'],
  'map del': ['map delete', 'map rm'],
  'map list': ['map ls'],
  'keys list': ['keyring -list'],
}

const flagSpellings = new Map([
  ['http-addr', 'http'],
  ['endpoints', 'http'],
  ['format', 'output'],
  ['write-out', 'output'],
  ['w', 'output'],
])

export function withOurCommand(words: readonly string[]): readonly string[] {
  for (const [ours, others] of Object.entries(commandSpellings)) {
    const found = others
      .map((other) => other.split(' '))
      .find((other) => other.every((word, index) => word === words[index]))
    if (found !== undefined) return [...ours.split(' '), ...words.slice(found.length)]
  }
  return words
}

/**
 * Rewrites flag aliases to our flag names, and Go-style flags such as `-token=T` to the form with
 * two dashes. Operands and flag values are not changed.
 */
export function withOurFlags(words: readonly string[], asked: readonly NamedCommand[]): string[] {
  const meant = asked.findLast(({ name }) => `${words.join(' ')} `.startsWith(`${name} `))
  const flags = new Map(Object.entries(meant?.flags ?? {}).map(([key, it]) => [flagName(key), it]))
  let isValue = false
  return words.map((word, index) => {
    const isFlag = !isValue && !words.slice(0, index).includes('--')
    const [, name = '', value = ''] = (isFlag && /^--?([a-z-]+)(=.*)?$/s.exec(word)) || []
    const ours = flags.has(name) ? name : (flagSpellings.get(name) ?? '')
    isValue = flags.get(ours)?.placeholder !== undefined && value === ''
    return flags.has(ours) ? `--${ours}${value}` : word
  })
}
