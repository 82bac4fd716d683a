import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { programs } from '../../../../scripts/testing/programs.mjs'
import { ON_SOURCES, Process } from '../../../../test/support/process.ts'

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
      TMPDIR: this.folder,
      TEMP: this.folder,
      ...environment,
    })
    this.running.add(program)
    return program
  }

  async close(): Promise<void> {
    await Promise.all([...this.running].map((program) => program.kill()))
    rmSync(this.folder, { recursive: true, force: true })
  }
}

export class Program extends Process {
  constructor(file: string, cwd: string, env: Record<string, string>) {
    // What was put together needs no hooks.
    const hooks = file.startsWith(folder) ? [] : ON_SOURCES
    super([process.execPath, ...hooks, file], { name: basename(file), cwd, env })
  }

  tell(line: string): void {
    this.writeLine(line)
  }

  /** Resolves with the first line that begins so, also when it has been written. */
  says(beginning: string): Promise<string> {
    return this.until(beginning, () => this.lines.find((line) => line.startsWith(beginning)))
  }
}
