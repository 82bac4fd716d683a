import { setTimeout as sleep } from 'node:timers/promises'
import type { AgentEvent, MemberJson } from '../../contract/schemas.ts'
import { CommandFailure, exitCodes } from '../../failure.ts'
import { ChildAgent, type Ready } from './child-agent.ts'

export interface SupervisorOptions {
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly nodes: number
  readonly flags: readonly string[]
  readonly onEvent: (child: ChildAgent, event: AgentEvent) => void
  readonly onExit: (child: ChildAgent) => void
}

/**
 * Clusters of up to this size start their agents one at a time, so that the ports are assigned in
 * the order of the names.
 */
const maxInOrder = 5
const startTimeoutMs = 30_000
const convergenceTimeoutMs = 5_000
const stopTimeoutMs = 8_000

export class Supervisor implements AsyncDisposable {
  readonly children: ChildAgent[] = []
  private readonly options: SupervisorOptions
  private isStopping = false

  constructor(options: SupervisorOptions) {
    this.options = options
  }

  /**
   * Starts all agents. Resolves with the first agent's `ready` event once that agent sees all the
   * others as alive.
   * @throws CommandFailure
   */
  async start(signal: AbortSignal): Promise<Ready> {
    const { nodes } = this.options
    const first = await this.ready(this.launch('node-1', []), signal)
    for (let number = 2; number <= nodes; number++) {
      const child = this.launch(`node-${number}`, ['--join', first.gossip])
      if (nodes <= maxInOrder) await this.ready(child, signal)
    }
    await Promise.all(this.children.map((child) => this.ready(child, signal)))
    await this.until(() => this.seesAll(this.reporter), signal)
    return first
  }

  /**
   * Waits until every agent sees all the others as alive, or until `convergenceTimeoutMs` has
   * passed.
   */
  async converged(signal: AbortSignal): Promise<void> {
    const deadline = performance.now() + convergenceTimeoutMs
    while (!this.children.every((child) => this.seesAll(child)) && performance.now() < deadline) {
      await sleep(20, undefined, { signal })
    }
  }

  private seesAll(child: ChildAgent | undefined): boolean {
    const isAlive = ({ state }: MemberJson) => state === 'alive'
    return [...(child?.view.values() ?? [])].filter(isAlive).length >= this.options.nodes
  }

  /**
   * The first agent that is running and ready. The table shows this agent's view of the cluster.
   */
  get reporter(): ChildAgent | undefined {
    return this.children.find((child) => child.isRunning && child.ready !== undefined)
  }

  private launch(name: string, flags: readonly string[]): ChildAgent {
    const { environment, onEvent, onExit } = this.options
    const child = new ChildAgent(environment, name, [...this.options.flags, ...flags], onEvent)
    this.children.push(child)
    void child.exited.then(() => {
      if (!this.isStopping) onExit(child)
    })
    return child
  }

  private async ready(child: ChildAgent, signal: AbortSignal): Promise<Ready> {
    await this.until(() => child.ready !== undefined, signal)
    if (child.ready === undefined) throw new Error('unreachable')
    return child.ready
  }

  private async until(isTrue: () => boolean, signal: AbortSignal): Promise<void> {
    const deadline = performance.now() + startTimeoutMs
    while (!isTrue()) {
      const ended = this.children.find((child) => !child.isRunning)
      if (ended !== undefined) throw startFailure(ended)
      if (performance.now() > deadline) {
        throw new CommandFailure(
          exitCodes.failed,
          'ERR_TIMEOUT',
          `The agents did not find each other within ${startTimeoutMs} ms.`,
          'Check whether a firewall blocks connections between processes on this machine.',
        )
      }
      await sleep(20, undefined, { signal })
    }
  }

  /**
   * Stops all agents gracefully, and kills any that have not exited after `stopTimeoutMs`. A
   * leaving member waits until it has announced its departure to another member. So one agent keeps
   * running until the rest have exited.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.isStopping = true
    const last = this.reporter
    const late = setTimeout(() => {
      for (const child of this.children) child.stop('SIGKILL')
    }, stopTimeoutMs)
    await stop(this.children.filter((child) => child !== last))
    if (last !== undefined) await stop([last])
    clearTimeout(late)
  }
}

async function stop(children: readonly ChildAgent[]): Promise<void> {
  for (const child of children) child.stop('SIGTERM')
  await Promise.all(children.map((child) => child.exited))
}

function startFailure({ name, exit, narration }: ChildAgent): CommandFailure {
  const how = exit?.signal ?? `exit code ${exit?.code ?? '?'}`
  const why = narration.join('\n') || undefined
  return new CommandFailure(exitCodes.failed, 'ERR_CHILD', `${name} ended with ${how}.`, why)
}
