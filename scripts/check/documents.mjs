// Runs every program in the documents, on the built packages: `node scripts/check/documents.mjs`, or with
// some pages, `… README.md docs/internals/kv.md`.
//
// A block of ```js is plain JavaScript, one of ```ts is TypeScript. A block that imports something
// begins a program; the blocks after it that import nothing belong to the same program.
import { spawn } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { add, outcome, root, run } from './commands.mjs'

/** A server goes on for ever: one that has not failed by then is taken to work. */
const ENOUGH_MS = 6_000
const AT_ONCE = 4
/** A wrong argument only causes a warning, and the program runs on. */
const BAD_ARGUMENT = /^hearsay: (new )?[\w.]+: .*(ignore[sd]|must be of type|has no effect)/m

const folder = join(root, 'node_modules/.cache/documents')
const compiler = join(root, 'node_modules/typescript/bin/tsc')

/** Every document with code for users: those at the root, of the packages, and in `docs`. */
function pages() {
  const inDocs = readdirSync(join(root, 'docs'), { recursive: true }).map((file) => `docs/${file}`)
  const ofPackages = readdirSync(join(root, 'packages')).map((name) => `packages/${name}/README.md`)
  const all = [...readdirSync(root), ...ofPackages, ...inDocs]
  // The generated reference shows signatures, not programs.
  return all
    .filter((file) => !/^docs\/api\b/.test(file))
    .filter((file) => file.endsWith('.md') && existsSync(join(root, file)))
    .map((file) => file.replaceAll('\\', '/'))
}

/** The programs of a page, each with the line at which it begins. */
export function programsIn(text) {
  const programs = []
  for (const { 1: language, 2: code, index } of text.matchAll(/^```(js|ts)\n(.*?)^```/gms)) {
    const last = programs.at(-1)
    if (/^import /m.test(code) || last?.language !== language) {
      programs.push({ language, code, line: text.slice(0, index).split('\n').length + 1 })
    } else last.code += `\n${code}`
  }
  return programs
}

/** Writes them to files, each once: a translation has the same. Gives their names without extension. */
function save(documents) {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{ "name": "documents", "type": "module" }')
  const programs = new Map()
  for (const page of documents) {
    for (const { language, code, line } of programsIn(readFileSync(join(root, page), 'utf8'))) {
      if (programs.has(code)) continue
      const name = `${page.replace(/\.md$/, '').replaceAll(/[/.]/g, '-')}-line-${line}`
      writeFileSync(join(folder, `${name}.${language}`), `${code}\nexport {}\n`)
      // A program that needs a cluster's key runs on several hosts, in readme-hosts.suite.ts.
      programs.set(code, { name, language, needsHosts: code.includes('process.env.CLUSTER_KEY') })
    }
  }
  return [...programs.values()]
}

/** Checks the types of all programs of a language together. TypeScript becomes what Node 20 runs. */
async function compile(programs, language, options) {
  const files = programs.filter((program) => program.language === language)
  if (files.length === 0) return true
  const settings =
    '--ignoreConfig --module nodenext --target es2022 --types node --skipLibCheck ' +
    '--lib es2023,esnext.disposable --noErrorTruncation'
  const paths = files.map(({ name }) => `${name}.${language}`)
  const command = [compiler, ...settings.split(' '), ...options, ...paths]
  const { code, lines } = await run(process.execPath, command, { cwd: folder })
  // Plain JavaScript may use data from a topic without saying what it is.
  const isFine = (line) => language === 'js' && line.includes("type 'unknown'")
  return code === 0 || (lines.length > 0 && lines.every(isFine))
}

/** Runs it until it ends or has run for long enough; gives what it wrote if it failed. */
function failureOf(name) {
  // Processes find each other through files there: each program is alone.
  const alone = mkdtempSync(join(folder, 'temporary-'))
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [`${name}.js`], {
      cwd: folder,
      // Servers in documents listen on PORT: any free one.
      env: { PATH: process.env.PATH, TMPDIR: alone, TEMP: alone, PORT: '0' },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let written = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (bytes) => {
        written += bytes
      })
    }
    const enough = setTimeout(() => child.kill('SIGKILL'), ENOUGH_MS)
    child.on('close', (code, signal) => {
      clearTimeout(enough)
      const works = (code === 0 || signal === 'SIGKILL') && !BAD_ARGUMENT.test(written)
      resolve(works ? undefined : `${name} failed:\n${written}`)
    })
  })
}

export async function documents(chosen = pages()) {
  const programs = save(chosen)
  const loose = ['--allowJs', '--checkJs', '--noEmit', '--strict', 'false']
  const types = add(
    outcome(await compile(programs, 'ts', ['--strict'])),
    outcome(await compile(programs, 'js', loose)),
  )
  const failures = []
  const waiting = programs.filter(({ needsHosts }) => !needsHosts)
  const runAll = async () => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const failure = await failureOf(next.name)
      if (failure !== undefined) failures.push(failure)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, runAll))
  for (const failure of failures) console.error(failure)
  const { length: failed } = failures
  return add(types, { passed: programs.length - failed, failed, skipped: 0 })
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const chosen = process.argv.slice(2)
  const result = await documents(chosen.length > 0 ? chosen : undefined)
  console.log(result.failed === 0 ? 'All programs work.' : 'The messages above say what fails.')
  process.exit(result.failed === 0 ? 0 : 1)
}
