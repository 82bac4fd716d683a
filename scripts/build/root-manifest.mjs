// `npm install GIT_URL` installs the repository's root, so the root package stands for the toolkit
// and the command. Every build copies what it needs for that from their manifests.
// This is JavaScript because such a build may run below node_modules, where Node strips no types.
import { readFileSync, writeFileSync } from 'node:fs'

const fileOf = (folder) => new URL(`../../${folder}/package.json`, import.meta.url)
const read = (folder) => readFileSync(fileOf(folder), 'utf8')

/** The root's package.json as it must be for today's packages. */
export function rootManifest() {
  const moved = read('packages/toolkit').replace(/"(\.\/)?dist\//g, '"$1packages/toolkit/dist/')
  const { name, version, main, types, typesVersions, exports } = JSON.parse(moved)
  const { dependencies } = JSON.parse(read('packages/agent'))
  const own = JSON.parse(read('.'))
  return { ...own, name, version, main, types, typesVersions, exports, dependencies }
}

export function writeRootManifest() {
  const text = `${JSON.stringify(rootManifest(), null, 2)}\n`
  if (text !== read('.')) writeFileSync(fileOf('.'), text)
}
