import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { flagsDocument, withAgentFlags } from '../../scripts/docs/flags-table.ts'

const root = join(import.meta.dirname, '../..')
const read = (path: string) => readFileSync(join(root, path), 'utf8')
const all = (text: string, pattern: RegExp) =>
  Array.from(text.matchAll(pattern), ([, name]) => name)

const [toolkit, memberlist, kv, serf, agent] = ['toolkit', 'memberlist', 'kv', 'serf', 'agent'].map(
  (name) =>
    readdirSync(join(root, 'packages', name, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => read(`packages/${name}/src/${file}`))
      .join('\n'),
)

function fieldsOf(source: string, name: string) {
  const bodies = all(source, new RegExp(`^export interface ${name}\\b(.*?)^}`, 'gms'))
  return all(bodies.join('\n'), /^ {2}readonly (\w+)/gm)
}

const calls = [
  'Ready',
  'Shutdown',
  'Ask',
  'Owner',
  'Claim',
  'Lock',
  'Presence',
  'Limiter',
  'Set',
  'Delete',
]
const codesOfNode = [
  'ERR_ACCESS_DENIED',
  'ERR_HTTP_REQUEST_TIMEOUT',
  'ERR_INVALID_ARG_VALUE',
  'ERR_WORKER_OUT_OF_MEMORY',
]
const errorCodes = all(toolkit + memberlist + kv + serf + agent, /'(ERR_\w+)'/g)

const expected: (readonly [page: string, what: string, names: string[]])[] = [
  ['options', 'option of joinCluster', fieldsOf(toolkit, 'JoinClusterOptions')],
  ['options', 'option of memberlist', fieldsOf(memberlist, 'CreateOptions')],
  ['options', 'setting of the store', fieldsOf(kv, 'KvSettings')],
  ['options', 'variable of the toolkit', all(toolkit, /\b(HEARSAY_\w+)/g)],
  [
    'events',
    'event of the toolkit',
    all(all(toolkit, /checkEvent\(event, (.*)\)/g).join(), /'(\w+)'/g),
  ],
  [
    'events',
    'event of memberlist',
    all(read('packages/memberlist/src/shell/events/events.ts'), /type: '(\w+)'/g),
  ],
  ['events', 'health reason', all(toolkit, /\bcode: '([a-z-]+)'/g)],
  ['errors', 'error code', errorCodes.filter((code) => !codesOfNode.includes(code))],
]

describe('docs/reference', () => {
  it.each(expected)('%s.md has every %s', (page, _what, names) => {
    const text = read(`docs/reference/${page}.md`)
    expect(names).not.toEqual([])
    expect(names.filter((name) => !text.includes(`\`${name}\``))).toEqual([])
  })

  it.each(calls)('options.md leads to an API reference with every field of %sOptions', (call) => {
    const [section] = all(
      read('docs/api/hearsay.md'),
      new RegExp(`^### ${call}Options$(.*?)^#{2,3} `, 'gms'),
    )
    const names = fieldsOf(toolkit, `${call}Options`)
    expect(read('docs/reference/options.md')).toContain('../api/hearsay.md#cluster')
    expect(names).not.toEqual([])
    expect(names.filter((name) => !new RegExp(`\`${name}\\??\``).test(section))).toEqual([])
  })

  it("agent.md has the agent's current flags (npm run docs)", async () => {
    const document = readFileSync(flagsDocument, 'utf8')
    expect(document).toBe(await withAgentFlags(document))
  })

  it('test/guarantees/README.md names tests that exist', () => {
    const folders = ['', 'test/guarantees/virtual-deployments/checkers', 'packages/toolkit/test']
    const files = all(read('test/guarantees/README.md'), /`([\w./-]+\.ts)`/g)
    const exists = (file: string) => folders.some((folder) => existsSync(join(root, folder, file)))
    expect(files).not.toEqual([])
    expect(files.filter((file) => !exists(file))).toEqual([])
  })
})
