import { type ChildProcess, spawn } from 'node:child_process'
import { EventEmitter } from 'node:events'
import { basename } from 'node:path'
import { createInterface } from 'node:readline'
import { defer } from './cleanup.ts'

export type Environment = Readonly<Record<string, string | undefined>>

/** Where a process runs, such as a `Host`. */
export interface Place {
  /** The command that stands before the program's own. */
  readonly prefix: readonly string[]
  readonly env: Environment
}

export interface ProcessOptions {
  /** What failures call it. */
  readonly name?: string
  readonly host?: Place
  /** Of our own variables, it gets only those that a program needs to start. */
  readonly env?: Environment
  readonly cwd?: string
  readonly uid?: number
  readonly gid?: number
  /** Whether it has an IPC channel. */
  readonly ipc?: boolean
}

// biome-ignore lint/suspicious/noExplicitAny: tests read events without declaring them
export type ProcessEvent = Record<string, any> // oxlint-disable-line typescript/no-explicit-any

/** The flags that make Node.js take our packages from their sources. */
export const ON_SOURCES = [
  '--import',
  new URL('../../scripts/typescript.mjs', import.meta.url).href,
]

/** The flags for a TypeScript program on the built packages. It starts faster with a compile cache. */
export const ON_BUILD = [
  '--import',
  new URL('../../scripts/compile-cache.mjs', import.meta.url).href,
]

const INHERITED = /^(PATH|HOME|TMPDIR|TEMP|TMP|SYSTEMROOT)$/i
const EVIDENCE_CHARACTERS = 3_000

const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})

/** A child process. It is killed when the test ends, and shows its output if the test fails. */
export class Process<Event = ProcessEvent> {
  readonly name: string
  readonly child: ChildProcess
  /** The exit code or the signal, once all output has been read. */
  readonly ended: Promise<number | string>
  /** The lines of stdout. */
  readonly lines: string[] = []
  /** The JSON objects among these lines, and what it sent with `process.send`. */
  readonly events: Event[] = []
  stderr = ''
  isRunning = true
  protected readonly changes = new EventEmitter().setMaxListeners(0)

  constructor(command: readonly string[], options: ProcessOptions = {}) {
    const { name = basename(command[0]), host, env, cwd, uid, gid, ipc = false } = options
    const [file, ...args] = [...(host?.prefix ?? []), ...command]
    const inherited = Object.entries(process.env).filter(([key]) => INHERITED.test(key))
    this.name = name
    this.child = spawn(file, args, {
      ...{ cwd, uid, gid, serialization: 'advanced' },
      env: { ...Object.fromEntries(inherited), ...host?.env, ...env },
      stdio: ipc ? ['pipe', 'pipe', 'pipe', 'ipc'] : 'pipe',
    })
    running.add(this.child)
    this.read()
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        running.delete(this.child)
        this.isRunning = false
        this.changes.emit('change')
        resolve(signal ?? code ?? 1)
      })
    })
    defer(async (hasFailed) => {
      if (hasFailed && this.evidence !== '') console.log(`--- ${name}\n${this.evidence}`)
      await this.kill()
    })
  }

  get output(): string {
    return [...this.lines, this.stderr].join('\n')
  }

  /** Calls `listener` with each later event. */
  onEvent(listener: (event: Event) => void): void {
    this.changes.on('event', listener)
  }

  /** The first event, past or future, that has these fields or passes this test. */
  event(wanted: Partial<Event> | ((event: Event) => boolean)): Promise<Event> {
    if (typeof wanted === 'function') return this.until('an event', () => this.events.find(wanted))
    const keys = Object.keys(wanted) as (keyof Event)[]
    const fits = (event: Event): boolean => keys.every((key) => event[key] === wanted[key])
    return this.until(JSON.stringify(wanted), () => this.events.find(fits))
  }

  /** The first line of stdout or stderr, past or future, that has this text or pattern. */
  printed(wanted: string | RegExp): Promise<string> {
    const fits = (line: string): boolean =>
      typeof wanted === 'string' ? line.includes(wanted) : wanted.test(line)
    const find = (): string | undefined =>
      this.lines.find(fits) ?? this.stderr.split('\n').find(fits)
    return this.until(`"${String(wanted)}"`, find)
  }

  /** Tries `find` after each output until it finds something. Rejects if the process ends first. */
  until<Found>(what: string, find: () => Found | undefined): Promise<Found> {
    return new Promise((resolve, reject) => {
      const look = (): void => {
        const found = find()
        if (found === undefined && this.isRunning) return
        this.changes.off('change', look)
        if (found === undefined) reject(this.endedBefore(what))
        else resolve(found)
      }
      this.changes.on('change', look)
      look()
    })
  }

  /** The first line of stdout, past or future, that passes this test. */
  line(fits: (line: string) => boolean): Promise<string> {
    return this.until('a line', () => this.lines.find(fits))
  }

  writeLine(line: string): void {
    this.child.stdin?.write(`${line}\n`)
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal)
  }

  /** Asks it to end, and returns its exit code or signal. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | string> {
    this.signal(signal)
    return this.ended
  }

  async kill(): Promise<void> {
    // Its own children may hold the pipes open.
    const closePipes = (): void => {
      for (const stream of this.child.stdio) stream?.destroy()
    }
    if (this.child.kill('SIGKILL')) this.child.once('exit', closePipes)
    else closePipes()
    await this.ended
  }

  protected receive(event: unknown): void {
    this.events.push(event as Event)
    this.changes.emit('event', event)
  }

  private get evidence(): string {
    const parts = [this.lines.slice(-20).join('\n'), this.stderr]
    return parts
      .map((text) => text.slice(-EVIDENCE_CHARACTERS))
      .join('\n')
      .trim()
  }

  private endedBefore(what: string): Error {
    const how = this.child.signalCode ?? this.child.exitCode
    return new Error(`${this.name} ended (${how}) before ${what} came:\n${this.evidence}`)
  }

  private read(): void {
    const { stdin, stdout, stderr } = this.child
    const addError = (text: string): void => {
      this.stderr += text
      this.changes.emit('change')
    }
    this.child.on('error', ({ message }) => addError(`${message}\n`))
    stdin?.on('error', () => undefined)
    stderr?.setEncoding('utf8').on('data', addError)
    this.child.on('message', (message) => {
      this.receive(message)
      this.changes.emit('change')
    })
    if (stdout === null) return
    createInterface({ input: stdout }).on('line', (line) => {
      this.lines.push(line)
      const event = objectIn(line)
      if (event !== undefined) this.receive(event)
      this.changes.emit('change')
    })
  }
}

function objectIn(line: string): unknown {
  try {
    return line.startsWith('{"') ? JSON.parse(line) : undefined
  } catch {
    return undefined
  }
}

/** Runs a command to its end and returns its stdout. Rejects unless it exits with 0. */
export async function run(command: readonly string[], options?: ProcessOptions): Promise<string> {
  const started = new Process(command, options)
  started.child.stdin?.end()
  const code = await started.ended
  if (code !== 0) throw new Error(`${command.join(' ')} ended with ${code}:\n${started.output}`)
  return started.lines.join('\n')
}
