import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { complaint } from './project.mjs'

const versions = ['5.6', '5.7', '5.8', '5.9', '6.0']
const modules = { node10: 'commonjs', node16: 'node16', nodenext: 'nodenext', bundler: 'esnext' }

/** Releases of the compiler, each with the ways to find a module that are tried with it. In short: the ends. */
export function compilers(isShort) {
  if (isShort) return { 5.6: ['node10'], 7.1: ['nodenext'] }
  const all = Object.fromEntries(versions.map((version) => [version, Object.keys(modules)]))
  // TypeScript 7 no longer has `node10`.
  return { ...all, 7.1: ['node16', 'nodenext', 'bundler'] }
}

/** Whether the programs have no errors, in our declarations neither. */
export async function typesHold(folder, version, resolution) {
  const file = `tsconfig-${version}-${resolution}.json`
  const isDeprecated = version === '6.0' && resolution === 'node10'
  const compilerOptions = {
    target: 'es2022',
    lib: ['es2022'],
    module: modules[resolution],
    moduleResolution: resolution,
    strict: true,
    skipLibCheck: false,
    types: ['node'],
    rootDir: '.',
    outDir: `built-${version}-${resolution}`,
    ...(isDeprecated && { ignoreDeprecations: '6.0' }),
  }
  writeFileSync(
    join(folder, file),
    JSON.stringify({ compilerOptions, files: ['cache.ts', 'doors.ts', 'module.mts'] }),
  )
  const compiler = `node_modules/typescript-${version}/bin/tsc`
  return await complaint(folder, process.execPath, [compiler, '--project', file])
}
