// Builds all that a package is published with: its JavaScript, its types, the page, the licence.
//   node scripts/build.mjs
// `npm pack` and `npm publish` run it by themselves.
import { spawnSync } from 'node:child_process'
import { copyFileSync, cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { buildDashboard } from './build/dashboard.mjs'
import { writeRootManifest } from './build/root-manifest.mjs'
import { buildTypes } from './build/types.mjs'
import { buildJavaScript, libraries, published } from './javascript.mjs'

const root = join(import.meta.dirname, '..')

console.error('Building the packages …')
writeRootManifest()
await buildJavaScript()
await buildDashboard()
// Without the files of earlier pages, whose names differ: they would be published, too.
const page = join(root, 'packages/agent/dist/page')
rmSync(page, { recursive: true, force: true })
// Without a filter, Node copies natively, which can crash on Windows if the path is not ASCII.
cpSync(join(root, 'packages/dashboard/dist'), page, { recursive: true, filter: () => true })
const schemaIn = (name) => join(root, 'packages', name, 'scenario.schema.json')
copyFileSync(schemaIn('simulator'), schemaIn('agent'))
const units = join(root, 'packages/agent/systemd')
cpSync(join(root, 'deploy/systemd'), units, { recursive: true, filter: () => true })
for (const name of published) {
  for (const file of ['LICENSE', 'NOTICE']) {
    copyFileSync(join(root, file), join(root, 'packages', name, file))
  }
}

console.error('Checking the types …')
const compiler = join(root, 'node_modules/@typescript/native/bin/tsc')
const check = spawnSync(
  process.execPath,
  [compiler, '-b', ...libraries.map((name) => `packages/${name}`)],
  {
    cwd: root,
    stdio: ['ignore', 2, 2],
  },
)
if (check.status !== 0) {
  console.error(
    'The types are wrong; the messages above say where. The programs are built and run.',
  )
  process.exit(1)
}
await buildTypes()
