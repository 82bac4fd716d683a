import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { programs } from '../../../scripts/programs.mjs'

const folder = await programs()
export const MEMBER = join(folder, 'member.js')
export const WORKERS = join(folder, 'workers.js')

/** A folder of its own for temporary files, so that no two tests or developers meet. */
export class Machine {
  private readonly folder = mkdtempSync(join(tmpdir(), 'hearsay-test-'))
  private readonly running = new Set<Program>()

  /**
   * A checkout of a program, with this name in its package.json. Other tests have another one: a
   * process that they kill may leave its port to ours, where its cluster looks for it.
   */
  checkout(name: string): string {
    const folder = mkdtempSync(join(this.folder, 'checkout-'))
    writeFileSync(
      join(folder, 'package.json'),
      JSON.stringify({ name: `${name}-${basename(this.folder)}` }),
    )
    return folder
  }

  /** Starts a member there, with no more of the environment than a shell has. */
  start(checkout: string, environment: Record<string, string> = {}, file = MEMBER): Program {
    const program = new Program(file, checkout, {
      PATH: process.env['PATH'] ?? '',
      TMPDIR: this.folder,
      ...environment,
    })
    this.running.add(program)
    return program
  }

  async close(): Promise<void> {
    for (const program of this.running) program.child.kill('SIGKILL')
    await Promise.all([...this.running].map(({ ended }) => ended))
    rmSync(this.folder, { recursive: true, force: true })
  }
}

export class Program {
  readonly child: ChildProcess
  readonly ended: Promise<number | NodeJS.Signals | null>
  readonly lines: string[] = []
  private readonly waiting = new Set<() => void>()

  constructor(file: string, cwd: string, env: Record<string, string>) {
    // What was put together needs no hooks.
    const isReady = file.startsWith(folder)
    const hooks = isReady
      ? []
      : ['--import', new URL('../../../scripts/typescript.mjs', import.meta.url).href]
    this.child = spawn(process.execPath, [...hooks, file], {
      cwd,
      env,
      stdio: ['pipe', 'pipe', 'ignore'],
    })
    this.ended = new Promise((resolve) => {
      this.child.on('close', (code, signal) => {
        resolve(signal ?? code)
      })
    })
    if (this.child.stdout === null) throw new Error('there is a pipe')
    createInterface(this.child.stdout).on('line', (line) => {
      this.lines.push(line)
      for (const look of this.waiting) look()
    })
  }

  tell(line: string): void {
    this.child.stdin?.write(`${line}\n`)
  }

  /** Resolves with the first line that begins so, also when it has been written. */
  says(beginning: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        const line = this.lines.find((each) => each.startsWith(beginning))
        if (line === undefined) return
        this.waiting.delete(look)
        resolve(line)
      }
      this.waiting.add(look)
      look()
      void this.ended.then((code) => {
        reject(
          new Error(`ended with ${code} before it said "${beginning}": ${this.lines.join('; ')}`),
        )
      })
    })
  }
}
