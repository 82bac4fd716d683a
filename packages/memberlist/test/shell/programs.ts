import { type ChildProcess, spawn } from 'node:child_process'
import { join, parse } from 'node:path'
import { createInterface } from 'node:readline'
import { programs } from '../../../../scripts/programs.mjs'

const bundled = await programs()

export interface Program {
  readonly child: ChildProcess
  /** What it has written, line by line. */
  readonly lines: string[]
  /** Its exit code, once it ended; null where a signal ended it. */
  readonly ended: Promise<number | null>
  /** Resolves when it has written a line for which this holds. */
  line(holds: (line: string) => boolean): Promise<string>
}

/** Runs one of the programs that scripts/programs.mjs bundles, which start much faster. */
export function runProgram(file: string, ...args: string[]): Program {
  return run([], join(bundled, `${parse(file).name}.js`), args)
}

/** Runs a program on the sources, in a process of its own. */
export function runOnSources(file: string, ...args: string[]): Program {
  const hooks = new URL('../../../../scripts/typescript.mjs', import.meta.url).href
  return run(['--import', hooks], file, args)
}

function run(flags: string[], file: string, args: string[]): Program {
  const child = spawn(process.execPath, [...flags, file, ...args], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const lines: string[] = []
  const waiting = new Set<() => void>()
  createInterface(child.stdout).on('line', (line) => {
    lines.push(line)
    for (const look of waiting) look()
  })
  const ended = new Promise<number | null>((resolve) => {
    child.on('close', (code) => resolve(code))
  })
  const line = (holds: (line: string) => boolean): Promise<string> =>
    new Promise((resolve, reject) => {
      const look = (): void => {
        const found = lines.find(holds)
        if (found === undefined) return
        waiting.delete(look)
        resolve(found)
      }
      waiting.add(look)
      look()
      void ended.then(() => reject(new Error(`${file} ended, having written ${lines.join(' | ')}`)))
    })
  return { child, lines, ended, line }
}
