// Compiles every entry point without skipLibCheck, with the oldest and the newest types of Node
// and of the packages that the adapters import.
//   npm run check -- build entry-types
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import ts from 'typescript'
import { libraries, manifest } from '../../../scripts/javascript.mjs'
import { oldestHosts } from '../../../scripts/packages/oldest-hosts.ts'
import { emptyProject, npmInstall } from '../../../scripts/packages/project.mjs'
import { pack } from '../../../scripts/packages/tarballs.mjs'

const tarballs = pack().filter(({ name }) => name !== '@hearsay/cli')
const entryPoints = libraries
  .map(manifest)
  .flatMap(({ name, exports }) => Object.keys(exports).map((path) => name + path.slice(1)))
const peers = Object.keys(manifest('toolkit').peerDependencies)
const others = ['@types/node', '@types/pg', 'socket.io', '@nestjs/websockets', ...peers]

function oldest(name: string): string {
  if (name === '@types/node') return '26.0.0'
  return oldestHosts[name.startsWith('@nestjs/') ? '@nestjs/core' : name] ?? 'latest'
}

/** Applications wrap the handler, and give their wrapper the type that Next.js 16 declares. */
const NEXT_WRAPPER = `
  import handler from 'hearsay/next'
  import type { CacheHandler } from 'next/dist/server/lib/cache-handlers/types.js'
  export const wrapper: CacheHandler = {
    get: (key, softTags) => handler.get(key, softTags),
    set: (key, entry) => handler.set(key, entry),
    refreshTags: () => handler.refreshTags(),
    getExpiration: (tags) => handler.getExpiration(tags),
    updateTags: (tags, durations) => handler.updateTags(tags, durations),
  }
  export const same: CacheHandler = handler
  export const age = async () => (await handler.get('key', []))?.timestamp
`

for (const [age, versionOf] of Object.entries({ oldest, newest: () => 'latest' })) {
  await test(`every entry point compiles with the ${age} types`, () => {
    const project = emptyProject()
    npmInstall(project, [
      ...['--ignore-scripts', '--legacy-peer-deps', '--omit=optional'],
      ...tarballs.map(({ file }) => file),
      ...others.map((name) => `${name}@${versionOf(name)}`),
    ])
    const text = entryPoints.map((name, index) => `import * as entry${index} from '${name}'\n`)
    const roots = ['all.mts', 'all.cts'].map((name) => join(project, name))
    if (age === 'newest') text.push(NEXT_WRAPPER)
    for (const file of roots) writeFileSync(file, text.join(''))
    const options = { strict: true, module: ts.ModuleKind.NodeNext, types: ['node'] }
    const host = { ...ts.createCompilerHost(options), getCurrentDirectory: () => project }
    const program = ts.createProgram(roots, options, host)
    // The declarations of other packages have errors of their own.
    const ours = program
      .getSourceFiles()
      .filter(
        ({ fileName }) => roots.includes(fileName) || /node_modules\/@?hearsay\//.test(fileName),
      )
    assert.ok(ours.length > entryPoints.length)
    const errors = ours.flatMap((file) => ts.getPreEmitDiagnostics(program, file))
    assert.equal(ts.formatDiagnostics(errors, host), '')
  })
}
