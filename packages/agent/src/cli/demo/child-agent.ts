import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { AgentEvent, MemberJson } from '../../contract/schemas.ts'

export type Ready = Extract<AgentEvent, { event: 'ready' }>

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** Lines of a child's narration that are kept, to say why it ended. */
const keptLines = 8

/**
 * One agent as a process of its own, and the cluster as that agent sees it. It is not in our
 * process group, so that Ctrl-C reaches it through us alone; when we end in any way, the channel
 * to it closes and it leaves.
 */
export class ChildAgent {
  readonly name: string
  readonly pid: number | undefined
  /** Known members by name; bounded by what the agent itself remembers. */
  readonly view = new Map<string, MemberJson>()
  ready: Ready | undefined
  exit: Exit | undefined
  readonly narration: string[] = []
  readonly exited: Promise<Exit>
  private readonly process: ChildProcess

  constructor(
    environment: Readonly<Record<string, string | undefined>>,
    name: string,
    flags: readonly string[],
    onEvent: (child: ChildAgent, event: AgentEvent) => void,
  ) {
    this.name = name
    const program = [...process.execArgv, process.argv[1] ?? '']
    const words = [...program, 'agent', '--name', name, '-o', 'ndjson', ...flags]
    this.process = spawn(process.execPath, words, {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      detached: true,
      windowsHide: true,
      // With our variables, all children would have the same name and port.
      env: Object.fromEntries(
        Object.entries(environment).filter(([key]) => !key.startsWith('HEARSAY_')),
      ),
    })
    this.pid = this.process.pid
    // 'close' comes after the last line of its output.
    this.exited = once(this.process, 'close')
      .catch((error: Error) => {
        this.narrate(error.message)
        return [1, null]
      })
      .then(([code, signal]: (Exit['code'] | Exit['signal'])[]) => {
        this.exit = { code, signal } as Exit
        return this.exit
      })
    this.readLines('stdout', (line) => onEvent(this, this.take(line)))
    this.readLines('stderr', (line) => this.narrate(line))
  }

  get isRunning(): boolean {
    return this.exit === undefined
  }

  stop(signal: 'SIGTERM' | 'SIGKILL'): void {
    if (this.isRunning) this.process.kill(signal)
  }

  private readLines(stream: 'stdout' | 'stderr', each: (line: string) => void): void {
    const input = this.process[stream]
    if (input !== null) createInterface({ input }).on('line', each)
  }

  private narrate(line: string): void {
    this.narration.push(line)
    if (this.narration.length > keptLines) this.narration.shift()
  }

  private take(line: string): AgentEvent {
    const event = JSON.parse(line) as AgentEvent
    if (event.event === 'ready') this.ready = event
    if (event.event === 'forget') this.view.delete(event.member.name)
    else if ('member' in event && event.event !== 'conflict') {
      this.view.set(event.member.name, event.member)
    }
    return event
  }
}
