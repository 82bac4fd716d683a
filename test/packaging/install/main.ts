// Installs every built package by the steps in its README, and the last commit from a git URL.
//   npm run check -- build installing        the toolkit and the command, with pnpm
//   npm run check -- build installing-slow   the other packages, npm, and the git URL
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { pnpmLockFlags } from '../../../scripts/check/versions.ts'
import { manifest, published } from '../../../scripts/javascript.mjs'
import { emptyProject, npmInstall } from '../../../scripts/packages/project.mjs'
import { pack, root } from '../../../scripts/packages/tarballs.mjs'
import { agentKeepsKeys, readmeProgramWorks } from './processes.ts'

const isShort = process.argv.includes('--short')
const node = process.execPath
const run = (cwd: string, [program, ...args]: string[]) =>
  promisify(execFile)(program, args, { cwd, timeout: 900_000 })

pack()
const tools = emptyProject()
npmInstall(tools, ['pnpm@12'])
const installers = {
  npm: ['npm', 'install', '--prefer-offline', '--no-audit', '--no-fund'],
  pnpm: [join(tools, 'node_modules/.bin/pnpm'), 'add', '--prefer-offline', ...pnpmLockFlags()],
}

// An empty registry stands for our scope, so an install that needs one fails whatever is published.
const registry = createServer((_, response) => response.writeHead(404).end()).unref()
await once(registry.listen(0, '127.0.0.1'), 'listening')

function newProject(): string {
  const project = emptyProject()
  const setting = `@hearsay:registry=http://127.0.0.1:${registry.address().port}\n`
  writeFileSync(join(project, '.npmrc'), setting)
  return project
}

function packagesInReadme(folder: string): string[] {
  const readme = readFileSync(join(root, 'packages', folder, 'README.md'), 'utf8')
  const words = /^npm install .*\.tgz.*$/m.exec(readme)?.[0].match(/dist\/\S+/g)
  assert.ok(words, `packages/${folder}/README.md has no line "npm install ….tgz"`)
  return words.map((word) => join(root, word))
}

function flagInReadme(name: string): string {
  const readme = readFileSync(join(root, 'packages/agent/README.md'), 'utf8')
  return new RegExp(`--${name}=[\\w-]+`).exec(readme)[0]
}

for (const [installer, install] of Object.entries(installers)) {
  for (const folder of published) {
    const { name, bin } = manifest(folder)
    if (isShort !== ((name === 'hearsay' || bin !== undefined) && installer === 'pnpm')) continue
    await test(`${name} installs with ${installer}`, async (context) => {
      const project = newProject()
      await run(project, [...install, ...packagesInReadme(folder)])
      if (name === 'hearsay') await readmeProgramWorks(context, project, [node])
      if (bin === undefined) {
        await run(project, [node, '--input-type=module', '--eval', `import '${name}'`])
        return
      }
      assert.ok(existsSync(join(project, 'node_modules', name, 'scenario.schema.json')))
      await agentKeepsKeys(context, project, ['node_modules/.bin/hearsay'])
    })
  }
}

await test("the toolkit's bundle contains neither Serf nor the TCP transports", () => {
  const has = (folder: string, text: string) => {
    const dist = join(root, 'packages', folder, 'dist')
    const files = globSync('**/*.{js,cjs}', { cwd: dist })
    return files.some((name) => readFileSync(join(dist, name), 'utf8').includes(text))
  }
  for (const [folder, text] of Object.entries({ serf: '_serf_', memberlist: 'streamReady' })) {
    assert.deepEqual([has(folder, text), has('toolkit', text)], [true, false], text)
  }
})

await test('hearsay installs beside old versions of libraries whose adapters are not used', async () => {
  const project = newProject()
  const hosts = ['rate-limiter-flexible@5', 'graphql-subscriptions@2', 'cacheable@1', 'crossws@0.3']
  for (const names of [hosts, packagesInReadme('toolkit')]) {
    await run(project, [...installers.npm, '--package-lock-only', ...names])
  }
})

const gitUrl = `git+${pathToFileURL(root).href}`

/** Each prepares a project for an install from a git URL, as the README says, and returns the command. */
const gitInstallers = {
  npm() {
    // npm 12 is the first that refuses git by default.
    npmInstall(tools, ['npm@12'])
    const path = `PATH=${join(tools, 'node_modules/.bin')}:${process.env.PATH}`
    return ['env', path, ...installers.npm, flagInReadme('allow-git')]
  },
  pnpm(project: string) {
    const readme = readFileSync(join(root, 'packages/agent/README.md'), 'utf8')
    const settings = /^allowBuilds:[^`]+/m.exec(readme)[0].replace(/git\+\S+(?=:)/, gitUrl)
    writeFileSync(join(project, 'pnpm-workspace.yaml'), settings)
    return installers.pnpm
  },
}

// The installer builds the whole checkout. root-manifest.test.ts and lifecycle-scripts.test.ts are
// the quick checks.
for (const [installer, prepare] of Object.entries(gitInstallers)) {
  await test(`a git URL gives ${installer} the toolkit, its subpaths and types, and the command`, {
    skip: isShort,
  }, async (context) => {
    const project = newProject()
    await run(project, [...prepare(project), gitUrl, '@types/node@26'])
    const { resolve } = createRequire(join(project, 'package.json'))
    for (const subpath of Object.keys(manifest('toolkit').exports)) {
      assert.ok(existsSync(resolve(`hearsay${subpath.slice(1)}`).replace(/cjs$/, 'd.cts')), subpath)
    }
    const program =
      "export { joinCluster } from 'hearsay'\nexport { ExpressStore } from 'hearsay/rate-limit'"
    writeFileSync(join(project, 'typed.mts'), program)
    const compiler = join(root, 'node_modules/@typescript/native/bin/tsc')
    await run(project, [node, compiler, '--strict', '--module', 'nodenext', 'typed.mts'])
    await run(project, [node, 'typed.mjs'])
    await readmeProgramWorks(context, project, [node])
    await agentKeepsKeys(context, project, ['node_modules/.bin/hearsay'])
  })
}
