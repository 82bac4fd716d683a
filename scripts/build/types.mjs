// Writes the types of the libraries: one file for each entry point, of what an application may use.
//   node scripts/build/types.mjs
// It reads the declarations that `tsc -b` left in dist/types. What is written is understood by every
// TypeScript from 5.6 on, which scripts/packages/test-tarballs.mjs tries.
import { readFileSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { basename, join } from 'node:path'
import { rollup } from 'rollup'
import { dts } from 'rollup-plugin-dts'
import { entriesOf, isInstalledWith, libraries, manifest } from '../javascript.mjs'

const root = join(import.meta.dirname, '../..')

export async function buildTypes() {
  for (const name of libraries) {
    const types = join(root, 'packages', name, 'dist/types')
    const bundle = await rollup({
      // What only our own packages use may refer to types without a name.
      // In a public entry point, such a type can fail a user's build, so every other warning is fatal.
      onLog: (level, log, tell) =>
        /Entry "(engine|internal|links)/.test(log.message) ||
        tell(level === 'warn' ? 'error' : level, log),
      input: Object.fromEntries(
        entriesOf(name).map((entry) => [entry, join(types, `${entry}.d.ts`)]),
      ),
      external: (id) => isInstalledWith(name)(id) || isBuiltin(id),
      plugins: [ownDeclarations, dts(), typesOnly(name), ambient],
    })
    await bundle.write({
      dir: join(root, 'packages', name, 'dist'),
      entryFileNames: '[name].d.cts',
      chunkFileNames: ({ name }) => `${name.replace(/\.d$/, '')}-types.d.cts`,
    })
    await bundle.close()
    writeModuleTypes(name)
  }
}

/** An entry point that gives `import` an ES module needs declarations that say so. */
function writeModuleTypes(name) {
  for (const { types, default: file } of Object.values(manifest(name).exports)) {
    if (types.import === undefined) continue
    const text = `export * from './${basename(file)}'\n`
    writeFileSync(join(root, 'packages', name, types.import), text)
  }
}

/** `@hearsay/kv/internal` is a file of this repository, as the sources see it. */
const ownDeclarations = {
  name: 'own-declarations',
  resolveId(id) {
    const [, name, entry = 'index'] = /^@hearsay\/([a-z]+)(?:\/(.+))?$/.exec(id) ?? []
    return name === undefined ? null : join(root, 'packages', name, 'dist/types', `${entry}.d.ts`)
  },
}

/** What the declarations take for granted. */
const ambient = {
  name: 'ambient',
  renderChunk(given) {
    // Before TypeScript 5.7, `Uint8Array` has no type parameter.
    const code = given.replaceAll('Uint8Array<ArrayBufferLike>', 'Uint8Array')
    const needsNode = [...code.matchAll(/^import .*'(.+)'/gm)].some(([, id]) => isBuiltin(id))
    const node = needsNode ? '/// <reference types="node" />\n' : ''
    const needsDisposable = /\b(Disposable|AsyncDisposable)\b/.test(code)
    const disposable = needsDisposable ? '/// <reference lib="esnext.disposable" />\n' : ''
    return node + disposable + code
  },
}

/** A class that is exported only as a type must not look as if it could be constructed. */
function typesOnly(name) {
  return {
    name: 'types-only',
    renderChunk(code, { isEntry, name: entry }) {
      if (!isEntry) return null
      const program = readFileSync(join(root, 'packages', name, 'dist', `${entry}.cjs`), 'utf8')
      const values = new Set(
        Array.from(program.matchAll(/^exports\.(\w+) =/gm), ([, each]) => each),
      )
      return code
        .replace(/^export \{ (\w+) as default \};$/m, 'export = $1;')
        .replace(/^export \{ (.*) \}/gm, (_, names) => {
          const marked = names.split(', ').map((each) => {
            return values.has(each.split(' as ').at(-1)) ? each : `type ${each}`
          })
          return `export { ${marked.join(', ')} }`
        })
    },
  }
}

if (import.meta.main) await buildTypes()
