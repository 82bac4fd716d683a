import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Process, type ProcessEvent, type ProcessOptions } from './process.ts'

export interface ProgramOptions extends Omit<ProcessOptions, 'ipc'> {
  readonly args?: readonly string[]
  /** The command that runs Node.js, with its flags. */
  readonly node?: readonly string[]
}

interface Reply {
  readonly replyTo: number
  readonly value?: unknown
  readonly error?: { readonly message: string }
}

// biome-ignore lint/suspicious/noExplicitAny: a test may call a program without naming its type
type Untyped = Record<string, (...args: any[]) => any> // oxlint-disable-line typescript/no-explicit-any
type ArgumentsOf<Export> = Export extends (...args: infer Args) => unknown ? Args : never
type ResultOf<Export> = Export extends (...args: never[]) => infer Result ? Awaited<Result> : never

const SERVE = join(import.meta.dirname, 'programs/serve.mjs')
/** The program answers this call by itself, once its module has run. */
const LOADING = 0

/** A module in a process of its own, whose exported functions can be called. */
export class Program<Exports = Untyped, Event = ProcessEvent> extends Process<Event> {
  private readonly replies = new Map<number, Reply>()
  private lastCall = LOADING

  constructor(file: string | URL, options: ProgramOptions = {}) {
    const { args = [], node = [process.execPath] } = options
    const path = typeof file === 'string' ? file : fileURLToPath(file)
    super([...node, SERVE, path, ...args], { name: basename(path), ...options, ipc: true })
  }

  /** Waits for the module to run, top-level `await` included. */
  async loaded(): Promise<this> {
    await this.until('its start', () => this.replies.get(LOADING))
    return this
  }

  /** Arguments and results are structured clones. An error keeps its name, message and fields. */
  async call<Name extends keyof Exports & string>(
    name: Name,
    ...args: ArgumentsOf<Exports[Name]>
  ): Promise<ResultOf<Exports[Name]>> {
    const id = ++this.lastCall
    await this.loaded()
    // If the channel is closed, the end of the process rejects the call.
    this.child.send({ id, name, args }, () => undefined)
    const { value, error } = await this.until(`the result of ${name}`, () => this.replies.get(id))
    this.replies.delete(id)
    if (error !== undefined) throw Object.assign(new Error(), error)
    return value as ResultOf<Exports[Name]>
  }

  protected override receive(message: unknown): void {
    const reply = message as Reply
    if (reply.replyTo === undefined) super.receive(message)
    else this.replies.set(reply.replyTo, reply)
  }
}

/** Runs a TypeScript or JavaScript module on the built packages, and waits until it has loaded. */
export function startProgram<Exports = Untyped, Event = ProcessEvent>(
  file: string | URL,
  options?: ProgramOptions,
): Promise<Program<Exports, Event>> {
  return new Program<Exports, Event>(file, options).loaded()
}
