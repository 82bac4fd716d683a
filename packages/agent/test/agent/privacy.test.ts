// @module-tag slow
// Runs an agent with secrets through its work, and searches all that it has written and printed.
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { variants } from '../../../../test/support/variants.ts'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { run } from '../commands/run.ts'
import { started } from './started.ts'

const keys = [1, 2].map((byte) => Buffer.alloc(32, `key ${byte} of this test`))
const [OLD, NEW] = keys.map((key) => key.toString('base64'))
const [TOKEN, VALUE] = ['the-bearer-token', 'the-stored-value']
const secrets = [OLD, NEW, ...keys.map((key) => key.toString('hex')), TOKEN, VALUE]

/** The texts of the files that every user can read. */
function publicTexts(path: string): string[] {
  const status = statSync(path)
  if (status.isFile()) return status.mode & 0o044 ? [readFileSync(path, 'latin1')] : []
  if ((status.mode & 0o011) === 0) return []
  return readdirSync(path).flatMap((name) => publicTexts(join(path, name)))
}

test.each(
  variants(
    [[]],
    [['--log-format', 'json', '--kv', 'go-example']],
    [['--serf', '--keyring-file']],
    [['--transport', 'tcp', '--config']],
  ),
)('With the flags %j, no secret is printed or left readable to others', async (flags) => {
  needs('file modes')
  // The folders exist already and are open to all, as after `mkdir -p` or in a new volume.
  const folder = temporaryDirectory()
  for (const name of ['', 'kv', 'kv-go-example']) {
    mkdirSync(join(folder, name), { recursive: true })
    chmodSync(join(folder, name), 0o755)
  }
  const file = join(folder, 'given.json')
  const content = { '--keyring-file': [OLD], '--config': { key: OLD } }[flags.at(-1)]
  if (content) writeFileSync(file, JSON.stringify(content), { mode: 0o600 })
  const given = [...flags, ...(content ? [file] : ['--key', OLD])]
  const words = [...given, '--data-dir', folder, '--token', TOKEN, '--log-level', 'debug']
  const { command, http, stop } = await started(words)
  const printed = []
  for (const line of [
    ...[`kv put k ${VALUE}`, `kv export ${join(folder, 'backup')}`, 'kv list'],
    ...[`keys add ${NEW}`, `keys use ${NEW}`, `keys remove ${OLD}`, 'keys list', 'members'],
  ]) {
    const { exitCode, stdout, stderr } = await command(...line.split(' '), '--token', TOKEN)
    expect([line, exitCode]).toEqual([line, 0])
    printed.push(stdout, stderr)
  }
  for (const path of ['/v1/config', '/v1/view', '/v1/stats', '/metrics']) {
    const headers = { authorization: `Bearer ${TOKEN}` }
    const response = await fetch(`http://${http}${path}`, { headers })
    expect([path, response.status]).toEqual([path, 200])
    printed.push(await response.text())
  }
  printed.push((await command('members', '--token', `${TOKEN}-mistyped`)).failure.message)
  printed.push(await stop(), (await run(['agent', '--check', ...words])).stdout)
  const texts = [...printed, ...publicTexts(folder)].join('\n')
  expect(secrets.filter((secret) => texts.includes(secret))).toEqual([])
})
