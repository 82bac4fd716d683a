import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { isSea } from 'node:sea'
import type { AgentEvent, MemberJson } from '../../contract/schemas.ts'

export type Ready = Extract<AgentEvent, { event: 'ready' }>

export interface Exit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** The number of recent stderr lines that are kept for each agent, to explain why it exited. */
const keptLines = 8

/**
 * An agent that runs as a child process, together with its view of the cluster. The child has its
 * own process group, so Ctrl-C reaches only the parent, which then stops it. If the parent exits
 * for any reason, the IPC channel closes and the agent leaves the cluster.
 */
export class ChildAgent {
  readonly name: string
  readonly pid: number | undefined
  /** The members that the agent knows, by name. A member is removed when the agent forgets it. */
  readonly view = new Map<string, MemberJson>()
  ready: Ready | undefined
  exit: Exit | undefined
  /** When the process exited, by the wall clock. */
  exitedAt = Number.POSITIVE_INFINITY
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
    // The executable has its program and Node's flags built in, and would take them for a command.
    const program = isSea() ? [] : [...process.execArgv, process.argv[1] ?? '']
    const words = [...program, 'agent', '--name', name, '-o', 'ndjson', ...flags]
    this.process = spawn(process.execPath, words, {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      detached: true,
      windowsHide: true,
      // Remove the `HEARSAY_` variables, which would give all children the same name and port.
      env: Object.fromEntries(
        Object.entries(environment).filter(([key]) => !key.startsWith('HEARSAY_')),
      ),
    })
    this.pid = this.process.pid
    // Wait for 'close' instead of 'exit', because 'close' is emitted after the child's last line of
    // output.
    this.exited = once(this.process, 'close')
      .catch((error: Error) => {
        this.narrate(error.message)
        return [1, null]
      })
      .then(([code, signal]: (Exit['code'] | Exit['signal'])[]) => {
        this.exit = { code, signal } as Exit
        this.exitedAt = Date.now()
        return this.exit
      })
    this.readLines('stdout', (line) => onEvent(this, this.applyEvent(line)))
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

  private applyEvent(line: string): AgentEvent {
    const event = JSON.parse(line) as AgentEvent
    if (event.event === 'ready') this.ready = event
    if (event.event === 'forget') this.view.delete(event.member.name)
    else if ('member' in event && event.event !== 'conflict') {
      this.view.set(event.member.name, event.member)
    }
    return event
  }
}
