// Runs every program in the documents, on the built packages: `node scripts/check/documents.mjs`, or with
// some pages, `… README.md docs/internals/kv.md`.
//
// A block of ```js is plain JavaScript, one of ```ts is TypeScript. A block that imports something
// begins a program; the blocks after it that import nothing belong to the same program.
// A program must finish its last statement, unless the line above its first block is <!-- endless -->.
import { spawn } from 'node:child_process'
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { add, outcome, root, run } from './commands.mjs'

/** The time in which a program must finish its last statement, even on a busy machine. */
const TIMEOUT_MS = 60_000
/** How long a server must then run on without failing. The examples' timers fire within a second. */
const WATCH_MS = 2_000
/** How long an endless program must run without failing. */
const ENDLESS_MS = 6_000
const END_MARK = '[the last statement has finished]'
const AT_ONCE = 4

const folder = join(root, 'node_modules/.cache/documents')
const compiler = join(root, 'node_modules/@typescript/native/bin/tsc')

/** Every document with code for users: those at the root, of the packages, and in `docs`. */
function pages() {
  const patterns = ['*.md', 'packages/*/README.md', 'docs/**/*.md']
  // The generated reference shows signatures, not programs.
  const files = globSync(patterns, { cwd: root, exclude: ['docs/api/**'] })
  return files.map((file) => file.replaceAll('\\', '/')).sort()
}

/** The programs of a page, each with the line at which it begins. */
export function programsIn(text) {
  const programs = []
  for (const { 1: language, 2: code, index } of text.matchAll(/^```(js|ts)\n(.*?)^```/gms)) {
    const last = programs.at(-1)
    if (/^import /m.test(code) || last?.language !== language) {
      const above = text.slice(0, index)
      const isEndless = above.trimEnd().endsWith('<!-- endless -->')
      programs.push({ language, code, isEndless, line: above.split('\n').length + 1 })
    } else last.code += `\n${code}`
  }
  return programs
}

export const withEndMark = (code) => `${code}\nconsole.log('${END_MARK}')\nexport {}\n`

/** Writes them to files, each once: a translation has the same. Gives their names without extension. */
function save(documents) {
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{ "name": "documents", "type": "module" }')
  const programs = new Map()
  for (const page of documents) {
    for (const { language, code, isEndless, line } of programsIn(
      readFileSync(join(root, page), 'utf8'),
    )) {
      if (programs.has(code)) continue
      const name = `${page.replace(/\.md$/, '').replaceAll(/[/.]/g, '-')}-line-${line}`
      writeFileSync(join(folder, `${name}.${language}`), withEndMark(code))
      // A program that needs a cluster's key runs on several hosts, in readme-hosts.suite.ts.
      programs.set(code, {
        name,
        language,
        isEndless,
        needsHosts: code.includes('process.env.CLUSTER_KEY'),
      })
    }
  }
  return [...programs.values()]
}

/** Checks the types of all programs of a language together. TypeScript becomes JavaScript. */
async function compile(programs, language, options) {
  const files = programs.filter((program) => program.language === language)
  if (files.length === 0) return true
  const settings =
    '--ignoreConfig --module nodenext --target es2025 --types node --skipLibCheck ' +
    '--lib es2025,esnext.disposable --noErrorTruncation'
  const paths = files.map(({ name }) => `${name}.${language}`)
  const command = [compiler, ...settings.split(' '), ...options, ...paths]
  const { code, lines } = await run(process.execPath, command, { cwd: folder })
  // Plain JavaScript may use data from a topic without saying what it is.
  const isFine = (line) => language === 'js' && line.includes("type 'unknown'")
  return code === 0 || (lines.length > 0 && lines.every(isFine))
}

/** Runs a program that has the end mark. If it fails, returns the reason and its output. */
export function failureOf(
  file,
  { isEndless, timeoutMs = isEndless ? ENDLESS_MS : TIMEOUT_MS, watchMs = WATCH_MS },
) {
  // Processes find each other through files there: each program is alone.
  const alone = mkdtempSync(join(dirname(file), 'temporary-'))
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [file], {
      cwd: dirname(file),
      // Servers in documents listen on PORT: any free one.
      env: { PATH: process.env.PATH, TMPDIR: alone, TEMP: alone, PORT: '0' },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let written = ''
    let hasFinished = false
    const kill = () => child.kill('SIGKILL')
    let timer = setTimeout(kill, timeoutMs)
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (bytes) => {
        written += bytes
        if (hasFinished || !written.includes(END_MARK)) return
        hasFinished = true
        clearTimeout(timer)
        timer = setTimeout(kill, watchMs)
      })
    }
    child.on('close', (code, signal) => {
      clearTimeout(timer)
      const fail = (reason) => resolve(`${basename(file)} ${reason}:\n${written}`)
      const wasStopped = child.killed && signal === 'SIGKILL'
      if (code !== 0 && !wasStopped) fail('failed')
      else if (!hasFinished && !isEndless) fail('did not finish its last statement')
      else resolve(undefined)
    })
  })
}

export async function documents(chosen = pages()) {
  const programs = save(chosen)
  const loose = ['--allowJs', '--checkJs', '--noEmit', '--strict', 'false']
  const typescript = outcome(await compile(programs, 'ts', ['--strict']))
  // JavaScript needs no output of the compiler, so its types are checked while the programs run.
  const javascript = compile(programs, 'js', loose)
  const failures = []
  const waiting = programs.filter(({ needsHosts }) => !needsHosts)
  const runAll = async () => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const failure = await failureOf(join(folder, `${next.name}.js`), next)
      if (failure !== undefined) failures.push(failure)
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, runAll))
  for (const failure of failures) console.error(failure)
  const { length: failed } = failures
  return add(add(typescript, outcome(await javascript)), {
    passed: programs.length - failed,
    failed,
    skipped: 0,
  })
}

if (import.meta.main) {
  const chosen = process.argv.slice(2)
  const result = await documents(chosen.length > 0 ? chosen : undefined)
  console.log(result.failed === 0 ? 'All programs work.' : 'The messages above say what fails.')
  process.exit(result.failed === 0 ? 0 : 1)
}
