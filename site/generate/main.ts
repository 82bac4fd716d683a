// Writes the reference pages of the site out of the source:
//   node --import ./scripts/typescript.mjs site/generate/main.ts
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { agentPages } from './agent.ts'
import { commandPage } from './commands.ts'
import { type Door, Exports } from './exports.ts'

const folder = fileURLToPath(new URL('../reference/', import.meta.url))

function write(page: string, title: string, paragraphs: readonly string[]): void {
  writeFileSync(`${folder}${page}.md`, `# ${title}\n\n${paragraphs.join('\n\n')}\n`)
}

interface Manifest {
  readonly name: string
  readonly exports: Readonly<Record<string, unknown>>
}

/** The doors of a package that lead to its sources of the same name. */
function doorsOf(folder: string): Door[] {
  const root = `packages/${folder}`
  const manifest = fileURLToPath(new URL(`../../${root}/package.json`, import.meta.url))
  const { name, exports } = JSON.parse(readFileSync(manifest, 'utf8')) as Manifest
  return Object.entries(exports).flatMap(([door, target]) => {
    const file = /"\.\/dist\/([\w./-]+?)\.(?:d\.ts|js)"/.exec(JSON.stringify(target))?.[1]
    const isInner = /\/(engine|internal|links|wire)$/.test(door) || file === undefined
    return isInner ? [] : [{ name: name + door.slice(1), file: `${root}/src/${file}.ts` }]
  })
}

// A page left by an earlier build could hide the page of that name in docs/reference.
rmSync(folder, { recursive: true, force: true })
mkdirSync(folder, { recursive: true })
const packages = ['toolkit', 'memberlist', 'kv', 'serf'].map(
  (each) => [each, doorsOf(each)] as const,
)
const exported = new Exports(packages.flatMap(([, doors]) => doors))
for (const [page, doors] of packages) {
  const [main, ...plugs] = doors
  write(page, main.name, exported.page(main))
  for (const plug of plugs) {
    write(plug.name.replace(/^.*\//, ''), plug.name, exported.page(plug))
  }
}
write('commands', 'Commands', await commandPage())
const { metrics, http } = await agentPages()
write('metrics', 'Metrics', metrics)
write('http-api', 'HTTP API', http)
