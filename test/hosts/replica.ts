import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { Commands } from './app.ts'
import type { EventType, History, HistoryEvent } from './history.ts'
import type { Host } from './host.ts'

export type Environment = Readonly<Record<string, string | undefined>>

interface Reply {
  readonly value?: unknown
  readonly error?: string
}

type Message = { readonly event: Omit<HistoryEvent, 'who'> } | (Reply & { readonly id: number })

/** One process of the application in `app.ts`. */
export class Replica {
  readonly name: string
  readonly host: Host
  isRunning = true
  private readonly history: History
  private readonly child: ChildProcess
  private readonly calls: ((reply: Reply) => void)[] = []

  /** @param wrapper a command that starts Node.js */
  constructor(
    name: string,
    host: Host,
    history: History,
    variables: Environment,
    wrapper: readonly string[],
  ) {
    this.name = name
    this.host = host
    this.history = history
    const app = fileURLToPath(new URL('app.js', import.meta.url))
    this.child = spawn('ip', ['netns', 'exec', host.name, ...wrapper, process.execPath, app], {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      env: { PATH: process.env.PATH, TMPDIR: host.folder, HEARSAY_NAME: name, ...variables },
    })
    this.child.on('message', (message: Message) => {
      if ('event' in message) history.add({ ...message.event, who: name })
      else this.calls[message.id](message)
    })
    this.child.on('exit', () => {
      this.note('exit')
      for (const settle of this.calls) settle({ error: 'The process has ended.' })
    })
  }

  async call<Name extends keyof Commands>(
    command: Name,
    ...[argument]: Parameters<Commands[Name]>
  ): Promise<Awaited<ReturnType<Commands[Name]>>> {
    const { value, error } = await new Promise<Reply>((resolve) => {
      this.child.send({ id: this.calls.push(resolve) - 1, command, argument })
    })
    if (error !== undefined) throw new Error(`${command} failed at ${this.name}: ${error}`)
    return value as Awaited<ReturnType<Commands[Name]>>
  }

  saw(type: EventType, text: string): boolean {
    return this.history
      .of(type)
      .some(({ who, detail }) => who === this.name && detail.includes(text))
  }

  /** Whether both a warning and `health()` contain this text. */
  async reports(text: string): Promise<boolean> {
    const { reasons } = await this.call('health')
    return this.saw('warning', text) && reasons.some(({ message }) => message.includes(text))
  }

  async stop(): Promise<void> {
    this.isRunning = false
    this.child.kill('SIGTERM')
    await once(this.child, 'exit')
  }

  /** Unlike after a crash, the host does not even reset its connections. */
  losePower(): void {
    this.isRunning = false
    this.host.shell('ip link set eth0 down')
    this.child.kill('SIGKILL')
    this.note('killed')
  }

  private note(type: EventType): void {
    this.history.add({ at: Date.now(), who: this.name, type, detail: '' })
  }
}
