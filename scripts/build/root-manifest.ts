// `npm install GIT_URL` installs the repository's root, so the root package stands for the toolkit
// and the command. Every build copies what it needs for that from their manifests.
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

type Manifest = Readonly<Record<string, unknown>>

const fileOf = (folder: string): URL => new URL(`../../${folder}/package.json`, import.meta.url)
const read = (folder: string): string => readFileSync(fileOf(folder), 'utf8')
const parse = (text: string): Manifest => JSON.parse(text) as Manifest

/** The root's package.json as it must be for today's packages. */
export function rootManifest(): Manifest {
  const moved = read('packages/toolkit').replace(/"(\.\/)?dist\//g, '"$1packages/toolkit/dist/')
  const { name, version, main, types, typesVersions, exports } = parse(moved)
  const { dependencies } = parse(read('packages/agent'))
  return { ...parse(read('.')), name, version, main, types, typesVersions, exports, dependencies }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const text = `${JSON.stringify(rootManifest(), null, 2)}\n`
  if (text !== read('.')) writeFileSync(fileOf('.'), text)
}
