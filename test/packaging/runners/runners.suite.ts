// Users' tests of the packed packages, under each test runner with its defaults and with a DOM.
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { installNpm, Process, run } from '../../support/index.ts'
import { IS_ALL, variants } from '../../support/variants.ts'
import { unpackInto } from '../toolchains/project.ts'

const node = process.execPath
const others = IS_ALL ? ['vitest@5', 'jsdom@31', 'global-jsdom@31', 'happy-dom@21'] : []
const tools = {
  newest: ['jest@30', 'jest-environment-jsdom@30', ...others],
  // Its jsdom lacks much of `AbortSignal` and `URL`.
  older: ['jest@29', 'jest-environment-jsdom@29'],
}
const projects = { newest: '', older: '' }

beforeAll(async () => {
  for (const age of variants('newest', 'older')) {
    projects[age] = join(await installNpm(`runners-${age}`, ...tools[age]), 'shop')
    rmSync(projects[age], { recursive: true, force: true })
  }
  cpSync(join(import.meta.dirname, 'fixtures'), projects.newest, { recursive: true })
  await unpackInto(projects.newest, ['toolkit', 'memberlist', 'kv', 'serf', 'simulator', 'agent'])
  if (IS_ALL) cpSync(projects.newest, projects.older, { recursive: true })
})

const jest = ['../node_modules/jest/bin/jest.js', '--testTimeout=60000']
const vitest = ['../node_modules/vitest/vitest.mjs', 'run', '--globals', '--testTimeout=60000']
/** Without this option, Vitest would find the configuration of our own tests. */
vitest.push('--config=vitest.config.mjs')
/** With another lock file, Vitest would clear the cache that our own running tests are reading. */
vitest.push('--fsModuleCachePath=.vitest-cache')
const nodeTest = ['--test', '--test-reporter=tap']

// Jest with jsdom replaces the most globals. The check `tarballs` also uses the other two runners.
const runs = variants(
  ['Jest 30 with jsdom', 'newest', [...jest, '--env=jsdom']],
  ['Vitest with happy-dom', 'newest', [...vitest, '--environment=happy-dom']],
  ['node:test', 'newest', nodeTest],
  ['Jest 29', 'older', jest],
  ['Jest 29 with jsdom', 'older', [...jest, '--env=jsdom']],
  ['Jest 30', 'newest', jest],
  ['Vitest', 'newest', vitest],
  ['Vitest with jsdom', 'newest', [...vitest, '--environment=jsdom']],
  ['node:test with jsdom', 'newest', ['--import=global-jsdom/register', ...nodeTest]],
)

it.for(runs)('every package works under %s', async ([name, age, command]) => {
  const env = { HAS_DOM: String(name.endsWith('dom')), NO_COLOR: '1' }
  const tests = new Process([node, ...command, 'packages.test.js'], { cwd: projects[age], env })
  expect(await tests.ended).toBe(0)
  expect(tests.output).toMatch(/(?:Tests:? +|# pass )25\b/)
})

it('a member joins and closes if the mock timers of node:test were enabled before it loaded', async () => {
  expect(await run([node, 'mocked-first.js'], { cwd: projects.newest })).toBe('closed')
})

it('a cluster forms and its claim expires on mock timers that were enabled before it loaded', async () => {
  expect(await run([node, 'mocked-cluster.js'], { cwd: projects.newest })).toBe('true,false,true')
})
