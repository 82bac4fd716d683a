import { join, parse } from 'node:path'
import { programs } from '../../../../scripts/testing/programs.mjs'
import { ON_SOURCES, Process } from '../../../../test/support/process.ts'

export type Program = Process

const bundled = await programs()

/** Runs one of the programs that scripts/testing/programs.mjs bundles, which start much faster. */
export function runProgram(file: string, ...args: string[]): Program {
  return runProgramWith([], file, ...args)
}

/** Like `runProgram`, with flags for Node.js. */
export function runProgramWith(flags: readonly string[], file: string, ...args: string[]): Program {
  const command = [process.execPath, ...flags, join(bundled, `${parse(file).name}.js`), ...args]
  return new Process(command, { name: file })
}

/** Runs a program on the sources, in a process of its own. */
export function runOnSources(file: string, ...args: string[]): Program {
  return new Process([process.execPath, ...ON_SOURCES, file, ...args], { name: file })
}
