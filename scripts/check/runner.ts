import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { cpus, setPriority } from 'node:os'
import { join } from 'node:path'
import { IDLE } from './schedule.ts'

export interface Counts {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
  /** Each failed test and the start of its message, where they are known. */
  readonly failures?: readonly string[]
  /** What this machine lacks to run the check, or a part of it. Each counts as skipped. */
  readonly obstacles?: readonly string[]
  /** The names of tests that skipped themselves, such as those for another system. */
  readonly skips?: readonly string[]
}

export interface Result extends Counts {
  readonly name: string
  readonly seconds: number
}

const root = join(import.meta.dirname, '../..')
const LOGS = '.cache/check'
const SHOWN_LINES = 1_500
const SUMMARY_LINES = 30
const PROGRESS_MS = 60_000
const BROKEN: Counts = { passed: 0, failed: 1, skipped: 0 }
/** Checks that only compute may wait long, and collect less garbage with a larger young generation. */
const UNTIMED = { CHECK_TIMEOUT_MINUTES: '120', NODE_OPTIONS: '--max-semi-space-size=64' }
const IS_CI = !['', '0', 'false'].includes(process.env.CI ?? '')

export const logOf = (name: string): string => `${LOGS}/${name}.log`

/** A check's log without the passed tests, which would push out what the failed one printed. */
const linesOf = (name: string): string[] =>
  readFileSync(join(root, logOf(name)), 'utf8').match(/^(?! *✓ |passed: ).+/gm) ?? []

/** The summary repeats it, since a CI service may keep only the end of the output, and no log. */
function endOfLog(name: string): string[] {
  const lines = linesOf(name).slice(-SUMMARY_LINES)
  return lines.map((line) => line.slice(0, 300))
}

/** How long the average processor has had nothing to do. */
const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length

/** Runs each check in a process of its own, so that it has its own log and priority. */
export class Runner {
  readonly results: Result[] = []
  private readonly running = new Set<string>()
  private readonly total: number
  private idleMs = idleMs()

  constructor(total: number) {
    this.total = total
    mkdirSync(join(root, LOGS), { recursive: true })
    setInterval(() => this.printProgress(), PROGRESS_MS).unref()
  }

  async run(name: string, niceness: number): Promise<void> {
    const startedAt = performance.now()
    this.print(`start   ${name}`)
    this.running.add(name)
    const counts = await this.spawn(name, niceness)
    this.running.delete(name)
    this.finish({ name, ...counts, seconds: Math.round((performance.now() - startedAt) / 1_000) })
  }

  private async spawn(name: string, niceness: number): Promise<Counts> {
    const log = openSync(join(root, logOf(name)), 'w')
    const output = this.total === 1 ? 'inherit' : log
    const defaults = niceness === IDLE ? UNTIMED : {}
    const child = spawn(process.execPath, [...process.execArgv, process.argv[1], `--run=${name}`], {
      cwd: root,
      // With CI set, Vitest refuses a forgotten `.only`.
      env: { ...defaults, ...process.env, CI: 'true', NO_COLOR: '1' },
      stdio: ['ignore', output, output, 'ipc'],
    })
    closeSync(log)
    try {
      setPriority(Number(child.pid), niceness)
    } catch {
      // We have a lower priority ourselves, and may not raise it.
    }
    let counts = BROKEN
    child.on('message', (message: Counts) => {
      counts = message
    })
    await once(child, 'close')
    if (counts.passed + counts.failed + counts.skipped === 0) return BROKEN
    const missed = IS_CI ? (counts.obstacles?.length ?? 0) : 0
    return { ...counts, failed: counts.failed + missed, skipped: counts.skipped - missed }
  }

  private finish(result: Result): void {
    const { name, failed, obstacles = [], seconds } = result
    const done = this.results.push(result)
    const verdict = failed > 0 ? 'FAILED' : obstacles.length > 0 ? 'SKIPPED' : 'ok'
    this.print(`${verdict.padEnd(7)} ${name}, ${seconds} s (${done}/${this.total})`)
    if (failed === 0) return
    const lines = linesOf(name)
    if (lines.length > SHOWN_LINES) console.log(`  ${name} | (the start is in ${logOf(name)})`)
    for (const line of lines.slice(-SHOWN_LINES)) console.log(`  ${name} | ${line}`)
  }

  /** Idle processors call for another schedule, and busy ones for less work. */
  private printProgress(): void {
    const before = this.idleMs
    this.idleMs = idleMs()
    const percent = Math.round((100 * (this.idleMs - before)) / PROGRESS_MS)
    this.print(`running ${[...this.running].join(', ')} (processors ${percent} % idle)`)
  }

  private print(text: string): void {
    const clock = new Date(performance.now()).toISOString().slice(12, 19)
    console.log(`[${clock}] ${text}`)
  }
}

/** Prints the durations, what was skipped, what failed, and the totals as the last line. */
export function summarize(results: readonly Result[]): void {
  const byDuration = results.toSorted((one, other) => other.seconds - one.seconds)
  console.table(byDuration, ['name', 'seconds', 'passed', 'failed', 'skipped'])
  for (const { name, failed, obstacles = [], skips = [] } of results) {
    const reasons = failed > 0 ? skips : [...obstacles, ...skips]
    for (const reason of reasons) console.log(`SKIPPED ${name}: ${reason}`)
  }
  const broken = results.filter(({ failed }) => failed > 0)
  for (const { name, failures = [], obstacles = [] } of broken) {
    console.log(`FAILED ${name}: see ${logOf(name)}`)
    const reasons = failures.length > 0 ? failures : endOfLog(name)
    for (const reason of reasons) console.log(reason.replace(/^/gm, '  '))
    for (const obstacle of obstacles) console.log(`  Could not run: ${obstacle}`)
  }
  if (broken.length > 0) {
    console.log(`Run again: npm run check -- ${broken.map(({ name }) => name).join(' ')}`)
  }
  const sum = (column: 'passed' | 'failed' | 'skipped'): number =>
    results.reduce((total, result) => total + result[column], 0)
  const skipped = sum('skipped') > 0 ? `, ${sum('skipped')} skipped` : ''
  console.log(`${sum('passed')} passed, ${sum('failed')} failed${skipped}`)
}
