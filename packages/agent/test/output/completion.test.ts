import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, describe, expect, test } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { groups, loadCommands } from '../../src/cli/commands/all.ts'
import { completionScript, type Shell, shells } from '../../src/cli/commands/completion.ts'

const commands = await loadCommands()
const directory = mkdtempSync(join(tmpdir(), 'hearsay-'))
afterAll(() => rmSync(directory, { recursive: true }))
const installed = shells.filter((shell) => spawnSync(shell, ['-c', 'true']).status === 0)

/** What each shell is asked to do with the words of a line, the last of which is being typed. */
const harnesses: Readonly<Record<Shell, string>> = {
  bash: `source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _hearsay
printf "%s\\n" "\${COMPREPLY[@]}"`,
  // The functions of zsh's own completion work in its line editor alone; these tell what they are given.
  zsh: `compdef() {}
_describe() { local name=\${@[-1]}; print -rl -- \${(P)name} }
compadd() { shift; print -rl -- "$@" }
compset() { PREFIX=\${PREFIX#*=} }
_files() { print -- FILES }
source "$1"; shift; words=("$@"); CURRENT=$#; PREFIX=\${@[-1]}; _hearsay`,
  fish: 'source $argv[1]; complete -C (string join " " -- $argv[2..])',
}

function complete(shell: Shell, words: readonly string[]): string[] {
  const script = join(directory, shell)
  writeFileSync(script, completionScript(shell, commands, groups))
  const prefix = { bash: ['-c', harnesses.bash, 'bash'], zsh: ['-f', '-c', harnesses.zsh, 'zsh'] }
  const first = shell === 'fish' ? ['-N', '-c', harnesses.fish] : prefix[shell]
  const { stdout, stderr, status } = spawnSync(shell, [...first, script, ...words], {
    encoding: 'utf8',
    env: { ...process.env, HOME: directory, XDG_CONFIG_HOME: directory },
  })
  expect(stderr).toBe('')
  expect(status).toBe(0)
  // What a word means comes after a tab or a colon.
  return stdout
    .split('\n')
    .map((line) => line.split(/[\t:]/)[0] ?? '')
    .filter((word) => word !== '')
}

describe.each(installed)('The %s completion script', (shell) => {
  beforeEach(() => needs('shell'))

  test('completes commands', () => {
    const top = complete(shell, ['hearsay', ''])
    for (const { name } of commands) expect(top).toContain(name.split(' ')[0])
    expect(new Set(top).size).toBe(top.length)
  })

  test('completes subcommands', () => {
    const found = complete(shell, ['hearsay', 'kv', ''])
    expect(found.sort()).toEqual([
      'apply',
      'del',
      'export',
      'get',
      'import',
      'list',
      'put',
      'watch',
    ])
  })

  test('completes flags both before and after positional arguments', () => {
    for (const words of [['--'], ['key', '--'], ['key', 'value', '--']]) {
      const found = complete(shell, ['hearsay', 'kv', 'put', ...words])
      expect(found).toContain('--if-version')
      expect(found).toContain('--help')
      expect(found).not.toContain('--data-dir')
    }
  })

  test('completes the values of a flag that has fixed choices', () => {
    expect(complete(shell, ['hearsay', 'agent', '--kv', '']).sort()).toEqual([
      'go-example',
      'native',
      'none',
    ])
  })

  test('offers only the flag values that the current command accepts', () => {
    const found = complete(shell, ['hearsay', 'cluster', '--nodes', '5', '--kv', ''])
    expect(found.sort()).toEqual(['go-example', 'native'])
    expect(complete(shell, ['hearsay', 'members', '--kv', ''])).not.toContain('native')
  })

  test('also completes values after a short flag and after an equals sign', () => {
    expect(complete(shell, ['hearsay', 'kv', 'get', '-o', 'n'])).toContain('ndjson')
    const words = shell === 'bash' ? ['--kv', '=', 'n'] : ['--kv=n']
    const found = complete(shell, ['hearsay', 'agent', ...words])
    expect(found.map((word) => word.replace('--kv=', ''))).toContain('native')
  })

  test('offers only the flags of the current command or subcommand', () => {
    expect(complete(shell, ['hearsay', 'sim', 'list', '--'])).not.toContain('--nodes')
    expect(complete(shell, ['hearsay', 'sim', 'replay', '--'])).toContain('--shrink')
    expect(complete(shell, ['hearsay', '--'])).toContain('--version')
    expect(complete(shell, ['hearsay', 'kv', '--'])).toEqual(['--help'])
    expect(complete(shell, ['hearsay', 'kv', 'get', 'events', '--'])).not.toContain('--replay')
  })

  test('offers no subcommand after a flag', () => {
    expect(complete(shell, ['hearsay', 'sim', '--report', 're'])).not.toContain('replay')
    expect(complete(shell, ['hearsay', 'sim', '--force', 're'])).not.toContain('replay')
  })

  test('completes shell names after `hearsay completion`', () => {
    const found = complete(shell, ['hearsay', 'completion', ''])
    expect(found.sort()).toEqual(['bash', 'fish', 'zsh'])
  })
})

test('A completion script is generated for every shell, whether or not that shell is installed', () => {
  for (const shell of shells) expect(completionScript(shell, commands, groups)).toContain('hearsay')
  needs('shell')
  expect(installed).toContain('bash')
})
