// The spellings are those in the help of `consul` and `etcdctl`.
import { expect, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { listening } from './listening.ts'
import { run } from './run.ts'

ignoreStalls()

async function withKeys() {
  const agent = await listening()
  const type = (line: string) => agent.ask(line.split(' '))
  for (const key of ['fruit', 'fruit/apple', 'nut']) await type(`put ${key} ripe`)
  const keys = async (line = 'kv list') =>
    JSON.parse((await type(line)).stdout).map(({ key }) => key)
  return { ...agent, type, keys }
}

test.each(['kv delete', 'kv rm', 'del'])('hearsay %s deletes one key', async (command) => {
  const { type, keys } = await withKeys()
  await type(`${command} fruit`)
  expect(await keys()).toEqual(['fruit/apple', 'nut'])
})

test.each(['kv list', 'kv ls', 'kv get -keys', 'kv list --prefix'])(
  'hearsay %s lists the keys with a prefix',
  { tags: 'slow' },
  async (command) => {
    const { keys } = await withKeys()
    expect(await keys(`${command} fruit`)).toEqual(['fruit', 'fruit/apple'])
  },
)

test.each([
  ['version', '--version'],
  ['member list -h', 'members -h'],
  ['help force-leave', 'forget -h'],
  ['snapshot save -h', 'kv export -h'],
  ['watch -h', 'kv watch -h'],
  ['keyring -list -h', 'keys list -h'],
])('hearsay %s prints the same as hearsay %s', async (theirs, ours) => {
  const { stdout } = await run(ours.split(' '))
  expect(await run(theirs.split(' '))).toMatchObject({ exitCode: 0, stdout })
})

test.each(['-format=json -http-addr=', '-w json --endpoints '])(
  'the flags %s, spelled as in Consul or etcdctl, select the output format and the agent',
  async (flags) => {
    const [named, other] = [await withKeys(), await listening()]
    const { stdout } = await other.ask(
      `get nut ${flags}${named.environment.HEARSAY_HTTP}`.split(' '),
    )
    expect(JSON.parse(stdout)).toMatchObject({ value: { text: 'ripe' } })
  },
)

test('keys and values that look like flag aliases are not rewritten', async () => {
  const { type, keys } = await withKeys()
  await type('kv put -- -token -w')
  expect((await type('kv get -- -token')).stdout).toBe('-w')
  expect(await keys('kv list --prefix -token')).toEqual(['-token'])
})

test.each([
  'kv delete -recurse fruit',
  'del fruit --prefix',
  'get fruit --prefix',
  'watch fruit --prefix',
  'kv list fruit --prefix nut',
])(
  'hearsay %s fails with a hint about --prefix, and changes nothing',
  { tags: 'slow' },
  async (line) => {
    const { type, keys } = await withKeys()
    const { exitCode, failure, stderr } = await type(line)
    expect(exitCode).toBe(2)
    expect(failure?.message ?? stderr).toMatch(/take --prefix TEXT|--prefix are both given/)
    expect(await keys()).toHaveLength(3)
  },
)

test.each(['kv erase foo', 'map unset flags mode', 'limit unset logins 5', 'lease list'])(
  'hearsay %s fails as an unknown command, and does not suggest a command that would change data',
  async (line) => {
    const { exitCode, stderr } = await run(line.split(' '))
    expect(exitCode).toBe(2)
    expect(stderr).toMatch(/^hearsay: unknown command '\w+'\n.*--help` lists \w+ commands.\n$/)
  },
)
