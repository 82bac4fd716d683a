// Runs the toolkit's program of README.md in three processes, and draws what each wrote, and
// when, as docs/images/three-processes.svg: `node scripts/docs/recording.mjs`, after `npm run build`.
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { terminalPicture } from './terminal-svg.mjs'

const path = (name) => join(import.meta.dirname, '../..', name)

const COLUMNS = 42
const ROWS = 16
const START_EVERY_MS = 1_500

/** Rows of the screen of each process: `{ atMs, text }`. */
async function record() {
  const folder = path('node_modules/.cache/recording/shop')
  mkdirSync(folder, { recursive: true })
  const [, program] = /^```js\n(import \{ joinCluster .*?)^```/ms.exec(
    readFileSync(path('README.md'), 'utf8'),
  )
  writeFileSync(join(folder, 'hello.mjs'), program)
  writeFileSync(join(folder, 'package.json'), '{ "name": "shop" }')
  // Processes find each other through files there: these three meet nobody else.
  using meetingPlace = mkdtempDisposableSync(join(tmpdir(), 'recording-'))
  const env = { PATH: process.env.PATH, TMPDIR: meetingPlace.path }

  const startedAt = performance.now()
  const screens = [[], [], []]
  const children = []
  for (const screen of screens) {
    const write = (text) => {
      const atMs = performance.now() - startedAt
      for (const row of wrap(text)) screen.push({ atMs, text: row })
    }
    write('$ node hello.mjs')
    const child = spawn(process.execPath, ['hello.mjs'], { cwd: folder, env })
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on('line', write)
    }
    children.push(child)
    await sleep(START_EVERY_MS)
  }
  while (screens.every((screen) => screen.length < ROWS)) await sleep(50)
  for (const child of children) child.kill('SIGKILL')
  return screens
}

function wrap(text) {
  const rows = ['']
  for (const word of text.split(' ')) {
    const longer = `${rows.at(-1)} ${word}`.trimStart()
    if (longer.length <= COLUMNS) rows[rows.length - 1] = longer
    else rows.push(word)
  }
  return rows
}

const terminals = (await record()).map((rows, index) => ({ name: `terminal ${index + 1}`, rows }))
const picture = terminalPicture(
  'Three processes find each other, hear each other, and one of them sends the report',
  terminals,
  { columns: COLUMNS, rows: ROWS, marked: /^this process/ },
)
writeFileSync(path('docs/images/three-processes.svg'), picture)
