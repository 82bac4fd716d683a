// `npm run example NAME`: runs one of examples/ on the sources, without a build.
import { spawn } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import './setup.mjs'

const folder = join(import.meta.dirname, '../examples/')
const [name, ...given] = process.argv.slice(2)
const program = `${folder}${name}/main.ts`

if (name === undefined || !existsSync(program)) {
  const names = readdirSync(folder).filter((each) => existsSync(`${folder}${each}/main.ts`))
  const asksForHelp = name === '--help' || name === '-h'
  if (name !== undefined && !asksForHelp) console.error(`There is no example "${name}".`)
  console.error(`usage: npm run example NAME\n  NAME is one of: ${names.join(', ')}`)
  process.exit(asksForHelp ? 0 : 2)
}

const typescript = new URL('typescript.mjs', import.meta.url).href
const example = spawn(process.execPath, ['--import', typescript, program, ...given], {
  cwd: `${folder}${name}`,
  stdio: 'inherit',
})
// Ctrl-C reaches both. The example ends in its own time, and this process after it.
process.on('SIGINT', () => undefined)
process.on('SIGTERM', () => example.kill('SIGTERM'))
example.on('close', (code) => {
  process.exitCode = code ?? 1
})
