import { allowedDelay, isHurried, senderOf } from 'hearsay/internal'
import { addressText } from '../configuration/address.ts'
import { eventLine } from '../contract/event-line.ts'
import type { AgentEvent } from '../contract/schemas.ts'
import { CommandFailure, exitCodes } from '../failure.ts'
import type { Output } from '../output/output.ts'
import { aborted, type ProcessIo, type Sink } from '../output/streams.ts'
import type { Agent } from './agent.ts'
import { EventLog } from './events/event-log.ts'
import { createLog, type Log } from './logging/log.ts'
import { type StartOptions, withAgent } from './start.ts'

interface RunOptions extends Pick<StartOptions, 'configuration' | 'notes' | 'report'> {
  readonly output: Output
  readonly io: ProcessIo
}

/**
 * How many bytes of events may be buffered while stdout is not being read. Further events are
 * dropped, with a warning.
 */
const maxWaitingBytes = 4_194_304

const leaveTimeoutMs = 5_000

const readOnlyNotice =
  'This agent refuses writes to the key/value store. Give --data-dir to keep keys on disk, or --in-memory if they may be lost. Watching a cluster needs neither.'

const hangUpNotice =
  'SIGHUP stops the agent, even under nohup. To keep an agent running after its terminal closes, start it with setsid or as a service.'

export async function runAgent(options: RunOptions): Promise<undefined> {
  const { configuration, notes, output, report, io } = options
  const { interrupted, stderr, stdout } = io
  const log = createLog(stderr, configuration, output.narrationPaint)
  const events = new EventLog()
  const stopWriting = writeEvents(events, log, output, stdout)
  const asked = new AbortController()
  const onLeaveAsked = () => asked.abort()
  // Events go to the log too, unless they are already printed in readable form on the same
  // terminal.
  const narratesEvents = output.format !== 'table' || stderr.isTTY !== true
  const parts = {
    ...{ configuration, notes, report, log, events },
    ...{ narratesEvents, onLeaveAsked, interrupted },
  }
  await withAgent(parts, async (agent, toJoin, server) => {
    if (narratesEvents) {
      const { bound, local } = agent.list
      const gossip = addressText(bound.host, bound.port)
      const url = `${configuration.httpTls === undefined ? 'http' : 'https'}://${agent.http}`
      log.info(`${local.name} is ready: gossip at ${gossip}, HTTP API at ${url}`)
    }
    if (configuration.storeMode === 'read-only') log.info(readOnlyNotice)
    const ended = AbortSignal.any([interrupted, asked.signal])
    const joining = joinFirst(agent, toJoin, configuration)
    if (configuration.requireJoin) await Promise.race([joining, aborted(ended)])
    joining.catch((error: unknown) => log.error({ error: String(error) }, 'Joining failed.'))
    await aborted(ended)
    if (!asked.signal.aborted) {
      const received = (interrupted.reason as Error | undefined)?.message
      if (received === 'SIGHUP') log.warn(hangUpNotice)
      log.info('Leaving. Send a second signal to exit immediately.')
      const signal = received === 'SIGINT' ? 'SIGINT' : 'SIGTERM'
      const sender = senderOf(signal)
      if (
        !isHurried(signal, sender) &&
        allowedDelay(configuration.shutdownDelay, sender, log) > 0
      ) {
        agent.readiness.isAboutToLeave = true
        await server.serveDuringDelay(configuration.shutdownDelay, aborted(asked.signal))
      }
    }
    // If a client has called `POST /v1/leave`, its route must answer before the server closes. The
    // call of `leave` then only returns the outcome.
    if (agent.isLeaving) await aborted(asked.signal)
    const problem = await agent.leave(leaveTimeoutMs, false)
    if (problem === undefined) return
    throw new CommandFailure(exitCodes.failed, problem.code, problem.message, problem.hint)
  }).finally(stopWriting)
}

export async function joinFirst(
  agent: Agent,
  addresses: readonly string[],
  { coordinator, joinTimeout: timeoutMs, requireJoin }: StartOptions['configuration'],
): Promise<void> {
  const giveUp = (text: string, hint: string): CommandFailure => {
    // The join has failed and the agent will exit, so make it unready first. The HTTP server still
    // answers while it closes. A single 200 from `/readyz` would let a rolling restart go on to the
    // next agent.
    agent.readiness.isAboutToLeave = true
    return new CommandFailure(exitCodes.unreachable, 'ERR_JOIN', text, hint)
  }
  if (addresses.length === 0) {
    if (!requireJoin || coordinator === undefined) return
    throw giveUp('No process of this application was found at the coordinator.', 'Check --label.')
  }
  try {
    if (!requireJoin) return await agent.joinCluster(addresses, timeoutMs)
    const { reached, errors } = await agent.join(addresses, { timeoutMs, retry: false })
    if (reached > 0) return
    const why = errors[0] === undefined ? '.' : `: ${errors[0].detail}`
    throw giveUp(
      `None of ${addresses.join(', ')} could be joined${why}`,
      'Without --require-join the agent keeps trying in the background.',
    )
  } catch (error) {
    if (!agent.isLeaving) throw error
  }
}

/**
 * Writes every event to stdout. The agent keeps running if the reader of stdout is gone or stuck.
 */
function writeEvents(events: EventLog, log: Log, output: Output, stdout: Sink): () => void {
  let dropped = 0
  let isGone = false
  const onError = () => {
    if (!isGone) log.warn('Events can no longer be written to stdout. The agent keeps running.')
    isGone = true
  }
  stdout.on('error', onError)
  return events.listen(({ json }) => {
    if (isGone) return
    if (stdout.writableLength > maxWaitingBytes) {
      dropped++
      return
    }
    if (dropped > 0) {
      const text = `${dropped} events were not written to stdout: it was not read fast enough.`
      log.warn(text)
      queueMicrotask(() => events.append({ event: 'warning', code: 'events-missed', text }))
    }
    dropped = 0
    const readable = output.format === 'table'
    output.line(readable ? eventLine(JSON.parse(json) as AgentEvent, output.paint) : json)
  })
}
