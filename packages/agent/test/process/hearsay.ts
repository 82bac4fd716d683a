import { join } from 'node:path'
import { onTestFailed, onTestFinished } from 'vitest'
import { programs } from '../../../../scripts/testing/programs.mjs'
import { needs } from '../../../../test/support/platform.ts'
import { Process } from '../../../../test/support/process.ts'
import { StallGroup } from '../../../../test/support/stalls.ts'

const main = join(await programs(), 'hearsay.js')

let group: StallGroup | undefined

function groupOfTest(): StallGroup {
  group ??= new StallGroup()
  onTestFinished(() => {
    group = undefined
  })
  return group
}

/** A `hearsay` process, made of the sources. It is killed when the test is over, and gone before what it wrote into is removed. */
export class Hearsay extends Process {
  constructor(...words: string[]) {
    super([process.execPath, ...groupOfTest().flags, main, ...words], { name: 'hearsay' })
    onTestFailed(() => console.log(this.output.slice(-3_000)))
    onTestFinished(() => this.kill())
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  override signal(signal: NodeJS.Signals): void {
    if (signal !== 'SIGKILL') needs('signals')
    if (signal === 'SIGSTOP') group?.remove(this.pid)
    if (signal === 'SIGCONT') group?.add(this.pid)
    super.signal(signal)
  }

  /** The first event of that name that fits; it may have been told already. */
  override event(name, fits = (_event) => true) {
    return this.until(name, () => this.events.find((each) => each.event === name && fits(each)))
  }

  narrated(text: string): Promise<true> {
    return this.until(text, () => this.stderr.includes(text) || undefined)
  }
}

/** Any free ports, and failures noticed soon. */
const quick = [
  ...['--bind', '127.0.0.1:0', '--http', '127.0.0.1:0', '--profile', 'local'],
  ...['--set', 'probeIntervalMs=300', '--set', 'probeTimeoutMs=250'],
]

export function agent(...words: string[]): Hearsay {
  const store = words.includes('--data-dir') ? [] : ['--in-memory']
  return new Hearsay('agent', ...quick, ...store, ...words)
}

/** A command to its end: its exit code, and what it wrote. */
export async function hearsay(...words: string[]) {
  const ran = new Hearsay(...words)
  const exitCode = await ran.ended
  return { exitCode, stdout: ran.events, stderr: ran.stderr }
}

export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}
