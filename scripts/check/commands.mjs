import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export const root = join(import.meta.dirname, '../..')

/** No suite may hold up the others for ever. */
const TIMEOUT_MS = Number(process.env.CHECK_TIMEOUT_MINUTES ?? 30) * 60_000

/**
 * Runs a command in the root, its output passed on.
 * @returns its exit code (1 where a signal or the time-out ended it) and the lines of its stdout
 */
export function run(command, args, options = {}) {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: root,
      stdio: ['ignore', 'pipe', 'inherit'],
      timeout: TIMEOUT_MS,
      killSignal: 'SIGKILL',
      ...options,
    })
    const lines = []
    createInterface({ input: child.stdout }).on('line', (line) => {
      lines.push(line)
      console.log(line)
    })
    child.on('error', (error) => reject(new Error(`${command} cannot be run: ${error.message}`)))
    child.on('close', (code, signal) => {
      const cause = child.killed ? 'ran out of time' : `was ended by ${signal}`
      if (signal !== null) console.error(`${[command, ...args].join(' ')} ${cause}.`)
      resolve({ code: code ?? 1, lines })
    })
  })
}

/** A program that must be content: one that passed or one that failed. */
export async function tool(...command) {
  const { code } = await run(process.execPath, command)
  return outcome(code === 0)
}

export const typeScriptTool = (...command) =>
  tool('--import', './scripts/typescript.mjs', ...command)

export async function npmScript(name) {
  const { code } = await run('npm', ['run', name])
  return outcome(code === 0)
}

export function outcome(isGood) {
  return { passed: isGood ? 1 : 0, failed: isGood ? 0 : 1, skipped: 0 }
}

/** What could not be looked at, and why. */
export function skip(why) {
  return { passed: 0, failed: 0, skipped: 1, obstacles: [why] }
}

export function add(...results) {
  const sum = (column) => results.reduce((total, result) => total + result[column], 0)
  const all = (list) => results.flatMap((result) => result[list] ?? [])
  return {
    ...{ passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped') },
    ...{ failures: all('failures'), obstacles: all('obstacles'), skips: all('skips') },
  }
}
