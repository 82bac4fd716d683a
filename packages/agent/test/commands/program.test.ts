import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { groups, loadCommands } from '../../src/cli/commands/all.ts'
import { flagName } from '../../src/configuration/flag.ts'
import { version } from '../../src/version.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { run } from './run.ts'

const commands = await loadCommands()

/** The words of `hearsay …` within an example: pipes, assignments and redirections aside. */
function wordsOf(line: string): string[] {
  const [, rest = ''] =
    /\bhearsay (.*)$/.exec(line.split('|').find((part) => part.includes('hearsay ')) ?? '') ?? []
  const [own = ''] = rest.split(/\)?\s[<>]\s|\)$/)
  return [...own.matchAll(/"[^"]*"|'[^']*'|[^\s]+/g)].map(([word]) =>
    word.replace(/^["']|["']$/g, ''),
  )
}

describe('The help text', () => {
  const all = [
    ...commands.map(({ name, examples }) => ({ name, examples })),
    ...Object.entries(groups).map(([name, { examples }]) => ({ name, examples })),
  ]

  test.each(all)(
    'shows at least two examples for the command $name',
    async ({ name, examples }) => {
      const { exitCode, stdout, stderr } = await run([...name.split(' '), '--help'])
      expect(exitCode).toBe(0)
      expect(stderr).toBe('')
      expect(examples.length).toBeGreaterThanOrEqual(2)
      for (const [line] of examples) expect(stdout).toContain(`$ ${line}`)
    },
  )

  test.each(all.flatMap(({ examples }) => examples.map(([line]) => [line])))(
    'uses only existing commands and flags in the example "%s"',
    (line) => {
      const words = wordsOf(line)
      const found = commands
        .filter(({ name }) => words.join(' ').startsWith(name))
        .sort((a, b) => b.name.length - a.name.length)[0]
      expect(found).toBeDefined()
      const flags = Object.entries(found?.flags ?? {}).flatMap(([key, flag]) => [
        `--${flagName(key)}`,
        ...(flag.short === undefined ? [] : [`-${flag.short}`]),
      ])
      for (const word of words.filter((each) => /^--?[a-z]/.test(each)))
        expect(flags).toContain(word)
    },
  )
})

describe('The hearsay CLI', () => {
  test('prints the version from package.json', async () => {
    const { stdout } = await run(['--version'])
    expect(stdout.trim()).toBe(version)
    const file = readFileSync(new URL('../../package.json', import.meta.url), 'utf8')
    expect((JSON.parse(file) as { version: string }).version).toBe(version)
  })

  test.each<[string[], string]>([
    [[], 'Usage: hearsay'],
    [['agnt'], "unknown command 'agnt'\n(Did you mean agent?)"],
    [['agent', '--bnd', 'x'], "unknown option '--bnd'\n(Did you mean --bind?)"],
    [['agent', '--name'], "option '--name <NAME>' argument missing"],
    [['members', 'extra'], 'too many arguments'],
    [['ping'], "missing required argument 'member'"],
    [['keys'], 'Usage: hearsay keys'],
  ])('exits with 2 on a usage error: %j', async (words, message) => {
    const { exitCode, stderr, stdout } = await run(words)
    expect(exitCode).toBe(2)
    expect(stderr).toContain(message)
    expect(stdout).toBe('')
  })

  test('prints the usual help on a terminal that reports no width', async () => {
    const terminal = { columns: 0, rows: 0 }
    const { stdout } = await run(['kv', 'get', '--help'], fakeProcessIo({ terminal }))
    expect(stdout).toBe((await run(['kv', 'get', '--help'])).stdout)
    expect((await run(['sim', '--help'])).stdout).toContain('with N members? Runs the same code')
  })

  test('treats `help COMMAND` like `COMMAND --help`', async () => {
    const [asked, usual] = await Promise.all([
      run(['help', 'kv', 'put']),
      run(['kv', 'put', '--help']),
    ])
    expect(asked).toEqual(usual)
    expect(await run(['help'])).toEqual(await run(['--help']))
  })

  test('groups all commands under headings in its help, with at most six commands per heading', async () => {
    const { stdout } = await run(['--help'])
    const sections = stdout
      .split('\n\n')
      .filter((text) => /^[A-Z].*:\n/.test(text) && !/^(Options|Examples):/.test(text))
      .map((text) => text.match(/(?<=^ {2})[a-z]+/gm) ?? [])
    const names = new Set(commands.map(({ name }) => name.split(' ')[0]))
    expect(sections.flat()).toEqual([...names])
    expect(Math.max(...sections.map(({ length }) => length))).toBeLessThanOrEqual(6)
  })

  test('documents its exit codes', async () => {
    expect((await run(['--help'])).stdout).toContain('Exit codes: 0 done; 1 failed; 2 bad usage')
  })
})

describe('hearsay agent --check', () => {
  test('prints each value with its source, and hides secrets', async () => {
    const io = fakeProcessIo({
      environment: { HEARSAY_TOKEN: 'sesame', HEARSAY_LABEL: 'blue' },
    })
    const { exitCode, stdout } = await run(['agent', '--check', '--name', 'api-1'], io)
    expect(exitCode).toBe(0)
    expect(stdout).not.toContain('sesame')
    const { values } = JSON.parse(stdout) as { values: { name: string }[] }
    const named = (name: string) => values.find((value) => value.name === name)
    expect(named('name')).toMatchObject({ value: 'api-1', source: 'flag' })
    expect(named('label')).toMatchObject({
      value: 'blue',
      source: 'environment',
      label: 'HEARSAY_LABEL',
    })
    expect(named('token')).toMatchObject({ value: '(hidden)', source: 'environment' })
  })

  test('rejects the placeholder token of the example Kubernetes secret', async () => {
    const secret = new URL('../../../../deploy/kubernetes/secret.yaml.example', import.meta.url)
    const [, token] = /^ {2}http-token: (.+)$/m.exec(readFileSync(secret, 'utf8'))
    const io = fakeProcessIo({ environment: { HEARSAY_TOKEN: token } })
    const { exitCode, failure } = await run(['agent'], io)
    expect([exitCode, failure.message]).toEqual([2, expect.stringContaining('placeholder')])
  })

  test('warns that it ignores a HEARSAY_PORT set by Kubernetes', async () => {
    const io = fakeProcessIo({ environment: { HEARSAY_PORT: 'tcp://10.0.0.1:80' } })
    const { stderr } = await run(['agent', '--check'], io)
    expect(stderr).toContain('HEARSAY_PORT is ignored')
  })

  test('warns about unknown HEARSAY_ variables, except those that Kubernetes sets', async () => {
    const environment = {
      HEARSAY_NMAE: 'a',
      HEARSAY_CONFIG: '',
      HEARSAY_ACKS: '1',
      HEARSAY_SERVICE_HOST: '10.0.0.1',
      HEARSAY_HTTP_SERVICE_PORT_HTTP: '4001',
      HEARSAY_PORT_4001_TCP: 'tcp://10.0.0.1:4001',
    }
    const { stderr } = await run(['agent', '--check'], fakeProcessIo({ environment }))
    expect(stderr).toBe('HEARSAY_NMAE is ignored: no setting has that name.\n')
  })

  test('warns about HEARSAY_SEED, which does not make it join', async () => {
    const io = fakeProcessIo({ environment: { HEARSAY_SEED: '10.0.0.1' } })
    expect((await run(['agent', '--check'], io)).stderr).toContain('HEARSAY_SEED is ignored')
  })

  const checkFile = (settings: object) => {
    const path = join(temporaryDirectory(), 'hearsay.json')
    writeFileSync(path, JSON.stringify(settings))
    return run(['agent', '--check', '--config', path])
  }

  test.each([
    ['jion', 'Did you mean "join"?'],
    ['seeds', 'Did you mean "join"?'],
    ['data_dir', 'Did you mean "data-dir"?'],
    ['scenarios', '`hearsay agent --help` lists the settings.'],
  ])('rejects the key %s in its file with the hint: %s', async (key, hint) => {
    expect((await checkFile({ [key]: 'a' })).failure).toMatchObject({ exitCode: 2, hint })
  })

  test.each([
    ['nodes', /"nodes" has no effect on the agent.* Did you mean "join"\?\n$/],
    ['timeout', /"timeout" has no effect on the agent: it is for other commands\.\n$/],
    ['config', /"config" is ignored/],
    ['members', /^$/],
  ])('accepts the key %s in its file, and prints %s', async (key, warning) => {
    const ran = await checkFile({ [key]: '127.0.0.1' })
    expect(ran).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(warning) })
  })

  test('prints a table on a terminal', async () => {
    const io = fakeProcessIo({ terminal: { columns: 100, rows: 40 } })
    const { stdout } = await run(['agent', '--check', '--color', 'never'], io)
    expect(stdout).toMatch(/^NAME +VALUE +SOURCE\n/)
    expect(stdout).toMatch(/probeIntervalMs +1000 +profile lan/)
  })

  test.each([
    [['--serf'], 'delegateProtocolMax', 5, '--serf'],
    [['--transport', 'tcp'], 'probeIntervalMs', 5_000, '--transport'],
    [['--transport', 'tcp', '--set', 'probeIntervalMs=6000'], 'probeIntervalMs', 6_000, '--set'],
  ])('with %j names the flag that sets %s', async (flags, name, value, label) => {
    const { stdout } = await run(['agent', '--check', ...flags])
    expect(JSON.parse(stdout).settings).toContainEqual({ name, value, source: 'flag', label })
  })

  test('rejects a configuration that a starting agent would reject', async () => {
    expect((await run(['agent', '--check', '--bind', '0.0.0.0'])).failure?.message).toContain(
      '--bind',
    )
  })
})

describe('hearsay keygen', () => {
  test.each([16, 24, 32])('generates a different key of %d bytes each time', async (bytes) => {
    const words = ['keygen', '--bytes', String(bytes)]
    const keys = await Promise.all([run(words), run(words)])
    const [one, other] = keys.map(({ stdout }) => Buffer.from(stdout.trim(), 'base64'))
    expect(one).toHaveLength(bytes)
    expect(one).not.toEqual(other)
  })

  test('prints only the key, unless JSON is requested', async () => {
    expect((await run(['keygen'])).stdout).toMatch(/^[A-Za-z0-9+/]{43}=\n$/)
    const answer = JSON.parse((await run(['keygen', '-o', 'json'])).stdout) as object
    expect(Object.keys(answer)).toEqual(['key', 'id', 'bytes'])
  })
})

describe('hearsay completion', () => {
  test.each(['bash', 'zsh', 'fish'])(
    'includes all commands and flags in the script for %s',
    async (shell) => {
      const { stdout, exitCode } = await run(['completion', shell])
      expect(exitCode).toBe(0)
      for (const { name, flags } of commands) {
        for (const word of name.split(' ')) expect(stdout).toContain(word)
        for (const key of Object.keys(flags)) expect(stdout).toContain(flagName(key))
      }
    },
  )

  test('rejects an unsupported shell', async () => {
    const { exitCode, failure } = await run(['completion', 'tcsh'])
    expect(exitCode).toBe(2)
    expect(failure?.message).toContain('expected one of bash, zsh, fish')
  })
})
