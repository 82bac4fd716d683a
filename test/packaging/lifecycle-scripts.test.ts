// install/main.ts installs the real repository from a git URL, which takes minutes.
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }

it.for([
  ['builds once for pnpm', 'pnpm/12.32.0 npm/? node/? linux x64', 'built\n'],
  ['leaves the build to other scripts for npm', 'npm/11.21.3 node/v26.15.1 linux x64', ''],
])("the root package's prepack script %s", ([, installer, printed]) => {
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-prepack-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const [, script] = manifest.scripts.prepack.split(' ')
  cpSync(join(import.meta.dirname, '../..', script), join(cwd, script))
  writeFileSync(join(cwd, 'scripts/build.mjs'), "console.log('built')")
  const env = { npm_config_user_agent: installer }
  expect(execFileSync(process.execPath, [script], { cwd, env, encoding: 'utf8' })).toBe(printed)
})
