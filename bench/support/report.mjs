// What every benchmark has in common: its flags, the machine, medians, tables, the JSON file.
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, release, totalmem } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

const root = join(import.meta.dirname, '../..')

const common = {
  json: { type: 'string', meaning: 'file to write all figures to' },
  library: { type: 'string', meaning: 'folder of another build of the library' },
  profile: { type: 'string', meaning: 'folder for CPU profiles of our processes' },
  help: { type: 'boolean', meaning: 'this text' },
}

/** Flags of the command line; `numbers` have a default each, `[default, meaning]`. */
export function readFlags(title, numbers = {}) {
  const options = { ...common }
  for (const [name, [value, meaning]] of Object.entries(numbers)) {
    options[name] = { type: 'string', default: `${value}`, meaning: `${meaning}; default ${value}` }
  }
  const { values } = parseArgs({ options })
  if (values.help) {
    console.log(`${title}\n`)
    for (const [name, { meaning }] of Object.entries(options)) {
      console.log(`  --${name.padEnd(12)} ${meaning}`)
    }
    process.exit(0)
  }
  for (const name of Object.keys(numbers)) {
    values[name] = Number(values[name])
    if (!Number.isFinite(values[name])) throw new Error(`--${name} wants a number`)
  }
  return values
}

const PROGRESS_MS = 5_000
let step = 'running'
let shownAtMs = 0

/** Names what the benchmark does now. It is printed every few seconds, apart from the results. */
export function progress(text = step) {
  step = text
  if (performance.now() < shownAtMs + PROGRESS_MS) return
  shownAtMs = performance.now()
  console.error(`${whole(shownAtMs / 1_000).padStart(5)} s  ${step}`)
}

export class Report {
  #flags
  #figures
  #text = ''

  /** @param settings what the reader must know of how it was measured, as name and text */
  constructor(title, flags, settings) {
    this.#flags = flags
    // Every measured process of Node would parse those certificates. Only npm needs them, earlier.
    delete process.env.NODE_EXTRA_CA_CERTS
    setInterval(progress, 1_000).unref()
    this.#figures = { title, ...machine(), settings, tables: [], results: {} }
    const { date, commit, processor, cores, memoryGiB, system } = this.#figures
    const { node, go, memberlist, loadAtStart } = this.#figures
    this.say(title)
    this.say()
    this.say(`  ${date}, commit ${commit}, ${processor}, ${cores} cores, ${memoryGiB} GiB,`)
    this.say(
      `  Linux ${system}, Node ${node}, ${go}, memberlist ${memberlist}; load ${loadAtStart}`,
    )
    if (flags.library !== undefined) this.say(`  ours built in: ${flags.library}`)
    for (const [name, value] of Object.entries(settings)) this.say(`  ${name}: ${value}`)
    this.say()
  }

  say(line = '') {
    this.#text += `${line}\n`
    console.log(line)
  }

  /** A Markdown table with aligned columns: the first to the left, the others to the right. */
  table(head, rows) {
    this.#figures.tables.push({ head, rows })
    const widths = head.map((_, column) =>
      Math.max(...[head, ...rows].map((row) => `${row[column]}`.length)),
    )
    const line = (row) =>
      row.map((cell, column) =>
        column === 0 ? `${cell}`.padEnd(widths[0]) : `${cell}`.padStart(widths[column]),
      )
    const rule = widths.map((width, column) => (column === 0 ? '' : '-:').padStart(width, '-'))
    for (const row of [head, rule, ...rows]) this.say(`| ${line(row).join(' | ')} |`)
    this.say()
  }

  /** A Markdown table without padding, as the manual has it. */
  plainTable(head, rows) {
    this.#figures.tables.push({ head, rows })
    const rule = head.map((_, column) => (column === 0 ? '---' : '--:'))
    for (const row of [head, rule, ...rows]) this.say(`| ${row.join(' | ')} |`)
    this.say()
  }

  /** Keeps figures under a name, for the JSON file. */
  keep(name, figures) {
    this.#figures.results[name] = figures
  }

  /** Writes the file, if one was asked for: all figures, and the text as it was printed. */
  finish() {
    if (this.#flags.json === undefined) return
    const figures = { ...this.#figures, loadAtEnd: load(), text: this.#text.trimEnd() }
    writeFileSync(this.#flags.json, `${JSON.stringify(figures, undefined, 2)}\n`)
    console.log(`All figures: ${this.#flags.json}`)
  }
}

function machine() {
  const run = (command, ...given) => execFileSync(command, given, { cwd: root, encoding: 'utf8' })
  const dirty = run('git', 'status', '--porcelain', '--', 'packages/memberlist/src') !== ''
  return {
    date: new Date().toISOString().slice(0, 16).replace('T', ' '),
    commit: run('git', 'rev-parse', '--short', 'HEAD').trim() + (dirty ? ' and changes' : ''),
    processor: cpus()[0].model,
    cores: cpus().length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    system: release(),
    node: process.version,
    go: goVersion(),
    memberlist: /memberlist (v\S+)/.exec(readFileSync(join(root, 'bench/go/go.mod'), 'utf8'))[1],
    loadAtStart: load(),
  }
}

/** Not every benchmark needs it. */
function goVersion() {
  try {
    return execFileSync('go', ['version'], { encoding: 'utf8' }).split(' ')[2]
  } catch {
    return 'no Go'
  }
}

function load() {
  return loadavg()
    .map((each) => each.toFixed(1))
    .join(' ')
}

export function median(values) {
  const sorted = [...values].sort((one, other) => one - other)
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2
}

export function percentile(values, part) {
  return [...values].sort((one, other) => one - other)[Math.floor(values.length * part)]
}

/** Median, least and most of a series, with the series itself. */
export function summary(values) {
  return { median: median(values), min: Math.min(...values), max: Math.max(...values), values }
}

export const whole = (value) => Math.round(value).toLocaleString('en-US')
export const ratio = (value) => `${value.toFixed(2)}x`
