// Leads the names of our packages to their TypeScript sources. See typescript.mjs.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** The source of every entry point, relative to this folder, by the name that imports it. */
export const sources = new Map([
  ['hearsay/internal', '../packages/toolkit/src/internal.ts'],
  ...readdirSync(new URL('../packages', import.meta.url)).flatMap(sourcesOf),
])

function sourcesOf(folder) {
  const file = new URL(`../packages/${folder}/package.json`, import.meta.url)
  if (!existsSync(file)) return []
  const { name, exports = {} } = JSON.parse(readFileSync(file, 'utf8'))
  return Object.entries(exports)
    .filter(([, files]) => files.default !== undefined)
    .map(([path, files]) => [
      name + path.slice(1),
      files.default.replace(/^\.\/(dist|src)/, `../packages/${folder}/src`).replace(/cjs$/, 'ts'),
    ])
}

export function resolve(specifier, context, next) {
  // The file of a worker thread is named as it is once it is built.
  if (specifier.startsWith('file:') && specifier.endsWith('.js')) {
    const typed = specifier.replace(/\.js$/, '.ts')
    if (existsSync(fileURLToPath(typed)) && !existsSync(fileURLToPath(specifier))) {
      return { url: typed, shortCircuit: true }
    }
  }
  const source = sources.get(specifier)
  if (source === undefined) return next(specifier, context)
  return { url: new URL(source, import.meta.url).href, shortCircuit: true }
}
