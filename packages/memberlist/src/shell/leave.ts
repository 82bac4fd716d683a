import { within } from '../clock.ts'
import { untilGossiped } from './gossiped.ts'
import type { Joiner } from './join/joiner.ts'
import type { MemberlistNode } from './node.ts'

/** Work that needs this member to be present. Its argument is how many milliseconds it has. */
export type LeaveTask = (timeoutMs: number) => Promise<unknown>

/** The share of the time for leaving that the tasks get. */
const TASKS_SHARE = 0.6

/** How long we wait, at most, for running attempts to join before we leave. */
const JOIN_GRACE_MS = 1_000

/** Leaves once, after the work that needs this member to be present. */
export class Leaving {
  readonly tasks = new Set<LeaveTask>()
  /** These follow the tasks, to send what those have written. */
  readonly lastTasks = new Set<LeaveTask>()
  /** False while the tasks run, so that they can make every call. */
  hasLeft = false
  private readonly node: MemberlistNode
  private readonly joiner: Joiner
  private running: Promise<void> | undefined

  constructor(node: MemberlistNode, joiner: Joiner) {
    this.node = node
    this.joiner = joiner
  }

  /** @throws MemberlistError ERR_TIMEOUT, ERR_CLOSED */
  run(timeoutMs: number): Promise<void> {
    this.running ??= this.leave(timeoutMs)
    return this.running
  }

  /**
   * Runs the tasks. Then the last tasks and the queued broadcasts and messages get half of the
   * remaining time at most, and then the others are told that this member leaves.
   */
  private async leave(timeoutMs: number): Promise<void> {
    const { node, joiner, tasks, lastTasks } = this
    node.checkOpen()
    let spentMs = tasks.size > 0 ? await runTasks(node, tasks, timeoutMs * TASKS_SHARE) : 0
    this.hasLeft = true
    // A member that we are joining may know us before we know it. Leaving now would not reach it.
    // One that is there answers within the time that a probe gives it. If we know others, they pass
    // the news on, and a dead address in DNS need not delay us.
    const { probeTimeoutMs } = node.prepared.settings
    const graceMs = Math.min(timeoutMs, probeTimeoutMs, JOIN_GRACE_MS)
    if (joiner.isUnderWay && !node.engine.hasCompany) await joiner.finish(graceMs)
    joiner.close()
    const lastMs = (timeoutMs - spentMs) / 2
    const last: Promise<number>[] = []
    if (lastTasks.size > 0) last.push(runTasks(node, lastTasks, lastMs))
    if (node.flush.isNeeded) last.push(sendLastBroadcasts(node, lastMs))
    const { backlog } = node.exchanges.userStreams
    if (backlog.size > 0) last.push(runTasks(node, [() => Promise.allSettled(backlog)], lastMs))
    if (last.length > 0) spentMs += Math.max(...(await Promise.all(last)))
    await sayGoodbye(node, timeoutMs, spentMs)
  }
}

async function sayGoodbye(node: MemberlistNode, timeoutMs: number, spentMs: number): Promise<void> {
  node.checkOpen()
  const { engine, events, tunnel } = node
  tunnel.leaving()
  const told = new Promise<unknown>((resolve) => {
    engine.leave(node.clock.now(), resolve)
    // If all members leave at once, the last ones have nobody left to tell.
    const goneToo = (): void => {
      if (!engine.hasCompany) resolve(undefined)
    }
    events.emitter.on('leave', goneToo)
    events.emitter.on('fail', goneToo)
  })
  const otherwise = `Leaving was not told to all within ${timeoutMs} ms; some may take this member for failed.`
  await untilGossiped(node, told, timeoutMs, otherwise, spentMs)
  await tunnel.flush()
}

/** Returns how much of the time they have taken. One that fails or hangs does not stop the leave. */
async function runTasks(
  { clock, warnings }: MemberlistNode,
  tasks: Iterable<LeaveTask>,
  timeoutMs: number,
): Promise<number> {
  const startedAt = clock.now()
  const running = Array.from(tasks, async (task) => {
    // A task may call `leave` itself, which must find this call running.
    await Promise.resolve()
    try {
      await task(timeoutMs)
    } catch (error) {
      const text = `A task of beforeLeave() failed: ${String(error)}`
      warnings.report({ type: 'warning', code: 'callback-failed', text }, error)
    }
  })
  await within(clock, timeoutMs, Promise.all(running), true)
  return Math.min(timeoutMs, clock.now() - startedAt)
}

/** Returns how much of the time it has taken. */
async function sendLastBroadcasts(node: MemberlistNode, timeoutMs: number): Promise<number> {
  const { clock, engine, flush, warnings } = node
  const startedAt = clock.now()
  await flush.run(timeoutMs)
  if (flush.isNeeded) {
    const { queued, unsent } = engine.broadcasts
    const text =
      `This member leaves with ${queued} broadcasts still queued, ${unsent} of them never sent. ` +
      'Shutting down drops them. Give leave() more time, or await flush() before it.'
    warnings.say({ type: 'warning', code: 'overload', text })
  }
  return Math.min(timeoutMs, clock.now() - startedAt)
}
