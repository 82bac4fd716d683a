import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { setPriority } from 'node:os'
import { join } from 'node:path'

export interface Counts {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
  /** The names of failed tests, where they are known. */
  readonly failures?: readonly string[]
}

export interface Result extends Counts {
  readonly name: string
  readonly seconds: number
}

const root = join(import.meta.dirname, '../..')
const LOGS = '.cache/check'
const SHOWN_LINES = 300
const PROGRESS_MS = 60_000
const BROKEN: Counts = { passed: 0, failed: 1, skipped: 0 }

export const logOf = (name: string): string => `${LOGS}/${name}.log`

/** Runs each check in a process of its own, so that it has its own log and priority. */
export class Runner {
  readonly results: Result[] = []
  private readonly running = new Set<string>()
  private readonly total: number

  constructor(total: number) {
    this.total = total
    mkdirSync(join(root, LOGS), { recursive: true })
    setInterval(() => this.print(`running ${[...this.running].join(', ')}`), PROGRESS_MS).unref()
  }

  /** Takes names from `queue` until it is empty. Several calls may share one queue. */
  async drain(queue: string[], niceness = 0): Promise<void> {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) {
      const startedAt = performance.now()
      this.print(`start   ${name}`)
      this.running.add(name)
      const counts = await this.spawn(name, niceness)
      this.running.delete(name)
      this.finish({ name, ...counts, seconds: Math.round((performance.now() - startedAt) / 1_000) })
    }
  }

  private async spawn(name: string, niceness: number): Promise<Counts> {
    const log = openSync(join(root, logOf(name)), 'w')
    const output = this.total === 1 ? 'inherit' : log
    const child = spawn(process.execPath, [...process.execArgv, process.argv[1], `--run=${name}`], {
      cwd: root,
      env: { ...process.env, NO_COLOR: '1' },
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
    return counts.passed + counts.failed + counts.skipped === 0 ? BROKEN : counts
  }

  private finish(result: Result): void {
    const { name, failed, seconds } = result
    const done = this.results.push(result)
    this.print(`${failed > 0 ? 'FAILED' : 'ok    '}  ${name}, ${seconds} s (${done}/${this.total})`)
    const lines = readFileSync(join(root, logOf(name)), 'utf8').split('\n')
    const shown =
      failed > 0 ? lines.slice(-SHOWN_LINES) : lines.filter((line) => line.startsWith('skipped: '))
    for (const line of shown) console.log(`  ${name} | ${line}`)
  }

  private print(text: string): void {
    const clock = new Date(performance.now()).toISOString().slice(12, 19)
    console.log(`[${clock}] ${text}`)
  }
}

/** Prints the durations, what failed, and the totals as the last line. */
export function summarize(results: readonly Result[]): void {
  const byDuration = results.toSorted((one, other) => other.seconds - one.seconds)
  console.table(byDuration, ['name', 'seconds', 'passed', 'failed', 'skipped'])
  const broken = results.filter(({ failed }) => failed > 0)
  for (const { name, failures = [] } of broken) {
    console.log(`FAILED ${name}: see ${logOf(name)}`)
    for (const failure of failures) console.log(`  ${failure}`)
  }
  if (broken.length > 0) {
    console.log(`Run again: npm run check -- ${broken.map(({ name }) => name).join(' ')}`)
  }
  const sum = (column: 'passed' | 'failed' | 'skipped'): number =>
    results.reduce((total, result) => total + result[column], 0)
  const skipped = sum('skipped') > 0 ? `, ${sum('skipped')} skipped` : ''
  console.log(`${sum('passed')} passed, ${sum('failed')} failed${skipped}`)
}
