import { demoCommandVariable } from '../../contract/demo-restart.ts'
import { eventLine } from '../../contract/event-line.ts'
import type { AgentEvent } from '../../contract/schemas.ts'
import { type ExitCode, exitCodes, reasonOf } from '../../failure.ts'
import { type Paint, plain } from '../../output/color.ts'
import type { Output } from '../../output/output.ts'
import { Screen } from '../../output/screen.ts'
import { aborted, type ProcessIo } from '../../output/streams.ts'
import { openPage } from './browser.ts'
import type { ChildAgent } from './child-agent.ts'
import { messageLine, type ReceivedMessage, showTopic } from './demo-topic.ts'
import { agentCommand, type FrameSize, frameLines, restartCommand } from './frame.ts'
import { type SharedKey, sharedLine, shareKeys } from './shared-keys.ts'
import { Supervisor } from './supervisor.ts'

export interface ClusterOptions {
  readonly nodes: number
  readonly flags: readonly string[]
  readonly hints: { readonly program: string; readonly flags: readonly string[] }
  readonly interrupted: AbortSignal
  readonly opensDashboard: boolean
  readonly output: Output
  readonly io: ProcessIo
}

const frameMs = 200
const keptEvents = 16
const drawn = new Set<AgentEvent['event']>(['join', 'suspect', 'alive', 'fail', 'leave', 'message'])

/**
 * Runs `hearsay cluster` until it is interrupted or all agents have exited. With table output on a
 * terminal, it draws a live table. Otherwise it prints a line for each event of the first running
 * agent, and reports when the processes are ready and when one exits.
 */
export async function runCluster(options: ClusterOptions): Promise<ExitCode> {
  const { hints, interrupted, nodes, output } = options
  const { stdout } = options.io
  const environment = { ...options.io.environment, [demoCommandVariable]: agentCommand(hints) }
  const isLive = output.format === 'table' && stdout.isTTY === true
  const screen = isLive ? new Screen(stdout) : undefined
  const allExited = new AbortController()
  const latest: string[] = []
  let shared: readonly SharedKey[] = []
  let isStopping = false

  const print = (event: object, line: string) => {
    if (output.format !== 'table') output.json({ time: new Date().toISOString(), ...event })
    else if (screen === undefined && line !== '') output.line(line)
  }
  const keep = (line: string) => {
    if (isLive && latest.push(line) > keptEvents) latest.shift()
  }
  const onMessage = (message: ReceivedMessage) => {
    const line = messageLine(message)
    print({ event: 'heard', ...message }, line)
    keep(line)
  }
  const onEvent = (child: ChildAgent, event: AgentEvent) => {
    if (isStopping || child !== supervisor.reporter || event.event === 'ready') return
    print({ ...event, agent: child.name }, eventLine(event, output.paint))
    const isOtherWire = event.event === 'warning' && event.code === 'kv-wire'
    if (drawn.has(event.event) || isOtherWire) keep(eventLine(event, plain))
  }
  const onExit = (child: ChildAgent) => {
    const { exit, name, pid } = child
    const restart = restartCommand(hints, child, supervisor.reporter)
    const how = exit?.signal ?? `exit code ${exit?.code ?? '?'}`
    const advice = restart === undefined ? '' : `. Start it again: ${restart}`
    print(
      { event: 'exited', name, pid, ...exit, restart },
      `Process ${pid} of ${name} ended: ${how}${advice}`,
    )
    if (supervisor.children.every((each) => !each.isRunning)) allExited.abort()
  }
  const flags = ['--log-level', 'error', ...options.flags]
  const supervisor = new Supervisor({ environment, nodes, flags, onEvent, onExit })
  const frame = (size: FrameSize, paint: Paint) => {
    const { children, reporter } = supervisor
    const state = { latest, shared, isStopping, now: Date.now(), platform: process.platform }
    return frameLines({ children, reporter, ...state, ...hints }, size, paint)
  }
  const draw = () => screen?.draw(frame(screen.size, output.paint))
  const clock = setInterval(draw, frameMs)
  /** Reports a failed step of the demo without throwing, so that the cluster keeps running. */
  const attempt = (failure: string, work: Promise<void>) =>
    work.catch((error: unknown) => {
      if (!interrupted.aborted) output.narrate(`${failure}: ${reasonOf(error)}`)
    })

  try {
    const first = await supervisor.start(interrupted)
    const { children } = supervisor
    const agents = children.map(({ name, pid, ready }) => {
      return { name, pid, gossip: ready?.gossip, http: ready?.http }
    })
    print({ event: 'ready', name: first.name, gossip: first.gossip, http: first.http, agents }, '')
    if (!isLive) {
      // Without a live view the table is printed only once, so wait until all agents see each
      // other.
      await supervisor.converged(interrupted)
      const size = { columns: 120, rows: children.length + 16 }
      for (const line of frame(size, output.narrationPaint)) output.narratePainted(line)
    }
    const share = async () => {
      shared = await shareKeys(children, interrupted)
      for (const key of shared) print({ event: 'shared', ...key }, sharedLine(key))
    }
    await attempt('The key/value demo failed', share())
    await attempt('The topic demo failed', showTopic(children, interrupted, onMessage))
    if (options.opensDashboard) {
      const page = openPage(`http://${first.http}/`)
      await attempt('The dashboard could not be opened in a browser', page)
    }
    await aborted(AbortSignal.any([interrupted, allExited.signal]))
  } catch (error) {
    if (!interrupted.aborted) throw error
  } finally {
    isStopping = true
    if (!isLive) output.narrate('Stopping all agents …')
    draw()
    await supervisor[Symbol.asyncDispose]()
    clearInterval(clock)
    screen?.close()
  }
  if (interrupted.aborted) return exitCodes.done
  output.narrate('All agents have exited.')
  return exitCodes.failed
}
