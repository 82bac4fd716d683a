// Does what the README of an example says first, and draws what is written as examples/NAME/picture.svg:
//   node scripts/docs/example-pictures.mjs [NAME …]
// Every `npm run example` has a terminal of its own. One that is alone ends by itself.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { terminalPicture } from './terminal-svg.mjs'

const path = (name) => join(import.meta.dirname, '../..', name)
const EXAMPLE = 'npm run example '
/** One that goes on has started when it has written something, and then nothing for so long. */
const SETTLED_MS = 1_500

const all = readdirSync(path('examples')).filter((name) =>
  existsSync(path(`examples/${name}/main.ts`)),
)
const names = process.argv.length > 2 ? process.argv.slice(2) : all
for (const name of names) await draw(name)

async function draw(name) {
  const [, block] = /^```sh\n(.*?)^```/ms.exec(
    readFileSync(path(`examples/${name}/README.md`), 'utf8'),
  )
  const lines = block.split('\n').map((line) => line.replace(/\s+#.*/, ''))
  const commands = lines.filter((line) => line !== '')
  const examples = commands.filter((command) => command.startsWith(EXAMPLE))
  const others = commands.filter((command) => !examples.includes(command))
  const isAlone = commands.length === 1
  const startedAt = performance.now()
  const terminals = []
  const running = []
  let isOver = false

  const open = (title = `terminal ${terminals.length + 1}`) => {
    const rows = []
    terminals.push({ name: title, rows })
    return (text) => {
      if (!isOver) rows.push({ atMs: performance.now() - startedAt, text })
    }
  }
  const run = (program, given, write) => {
    const child = spawn(program, given, { stdio: ['ignore', 'pipe', 'ignore'] })
    createInterface({ input: child.stdout }).on('line', write)
    return { child, closed: once(child, 'close') }
  }

  for (const command of examples) {
    const write = open(isAlone ? `examples/${name}` : undefined)
    write(`$ ${command}`)
    const given = command.slice(EXAMPLE.length).replace(' -- ', ' ').split(' ')
    if (isAlone) given.push('--once')
    running.push(run(process.execPath, [path('scripts/example.mjs'), ...given], write))
    const { rows } = terminals.at(-1)
    for (let before = 1; !isAlone && (rows.length === 1 || rows.length > before);) {
      before = rows.length
      await sleep(SETTLED_MS)
    }
  }
  if (others.length > 0) {
    const write = open()
    for (const command of others) {
      write(`$ ${command}`)
      await run('sh', ['-c', command], write).closed
      await sleep(1_000)
    }
  }
  isOver = !isAlone
  if (isOver) for (const { child } of running) child.kill('SIGTERM')
  await Promise.all(running.map(({ closed }) => closed))

  const columns = Math.max(...terminals.flatMap(({ rows }) => rows.map(({ text }) => text.length)))
  const rows = Math.max(...terminals.map((terminal) => terminal.rows.length))
  const options = { columns, rows, marked: /\b(0 failed|each once|2000 of 2000|joined)\b/ }
  writeFileSync(
    path(`examples/${name}/picture.svg`),
    terminalPicture(`What ${name} writes`, terminals, options),
  )
  console.log(`examples/${name}/picture.svg`)
}
