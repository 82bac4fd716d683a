import type { PushPull, StateEncoder, StateMerge } from '@hearsay/memberlist/engine'
import { linkLimits } from '@hearsay/memberlist/links'
import { EMPTY, Writer, writeUserStreamHeader } from '@hearsay/memberlist/wire'
import { Exchange, type ExchangeCallbacks, type NetworkWorld } from '@hearsay/virtual'
import type { SimulatedMember } from './member.ts'
import { PlainContent, StateMessage, type StreamContent } from './state-message.ts'
import { type Received, type Sealing, StreamLayers } from './stream-layers.ts'

/**
 * The number of entries that a merge handles in one step: all of them, since a long merge blocks
 * nothing in virtual time.
 */
const ALL = Number.MAX_SAFE_INTEGER

export type StreamKind = 'ping' | 'push-pull' | 'join' | 'user'

/**
 * The placeholder reply to a stream with a user message. It only confirms that the receiver has
 * read the message.
 */
const READ = 'read'

type Answer = StreamContent | typeof READ

interface StreamCall {
  readonly kind: StreamKind
  readonly timeoutMs: number
  readonly request: StreamContent
  /** Handles the request at the receiver. Returns undefined if the receiver sends no reply. */
  readonly serve: (to: SimulatedMember, request: StreamContent) => Answer | undefined
  readonly callbacks: ExchangeCallbacks<Answer>
}

/** The part of the simulation that streams depend on. */
interface StreamsWorld extends NetworkWorld, Sealing {
  readonly skipsKnownStates: boolean
  memberAt(host: string): SimulatedMember | undefined
  memberNamed(name: string): SimulatedMember | undefined
  streamBytes(from: SimulatedMember, to: SimulatedMember, bytes: number): void
  streamed(
    from: SimulatedMember,
    to: SimulatedMember,
    kind: StreamKind,
    phase: 'opened' | 'asked' | 'answered' | 'failed',
    content: StreamContent | undefined,
  ): void
}

/**
 * Simulates the TCP streams between members: fallback pings, push/pulls and user messages.
 * `Exchange` decides how long a stream takes and whether it fails.
 */
export class SimulatedStreams {
  private readonly world: StreamsWorld
  private readonly layers: StreamLayers

  constructor(world: StreamsWorld) {
    this.world = world
    this.layers = new StreamLayers(world)
  }

  ping(
    from: SimulatedMember,
    host: string,
    request: Uint8Array,
    timeoutMs: number,
    ended: (ok: boolean) => void,
  ): void {
    this.open(from, host, {
      kind: 'ping',
      timeoutMs,
      request: new PlainContent(request),
      serve: (to, request) => {
        const ack = to.running.answerStreamPing(this.layers.open(request, 'request'), from)
        return ack === undefined ? undefined : new PlainContent(ack)
      },
      callbacks: { answered: () => ended(true), failed: () => ended(false) },
    })
  }

  pushPull(
    from: SimulatedMember,
    host: string,
    join: boolean,
    ended: ((ok: boolean) => void) | undefined,
    isMembersOnly = false,
  ): void {
    const startedAt = from.now
    const userState = isMembersOnly ? undefined : localStateOf(from)
    const exchange = from.running.beginPushPull(join, userState)
    const ask = (encoder: StateEncoder, sentState: Uint8Array): void => {
      this.open(from, host, {
        kind: join ? 'join' : 'push-pull',
        timeoutMs: from.settings.tcpTimeoutMs,
        request: contentOf(from, encoder, sentState),
        serve: (to, request) => this.answerState(to, request, from.host),
        callbacks: {
          answered: (answer) => {
            const next = answer === READ ? undefined : this.takeAnswer(from, answer, host, exchange)
            if (next !== undefined) return ask(next, EMPTY)
            exchange.ended(from.now, { host, port: from.port }, from.now - startedAt)
            ended?.(true)
          },
          failed: () => ended?.(false),
        },
      })
    }
    ask(exchange.request, userState ?? EMPTY)
  }

  /** Sends a forged state as a push/pull from the member `from`, and ignores the reply. */
  say(from: SimulatedMember, host: string, state: Uint8Array): void {
    this.open(from, host, {
      kind: 'push-pull',
      timeoutMs: from.settings.tcpTimeoutMs,
      request: new PlainContent(state),
      serve: (to, request) => this.answerState(to, request, from.host),
      callbacks: { answered: nothing, failed: nothing },
    })
  }

  /** Sends a user message by stream. */
  send(from: SimulatedMember, host: string, payload: Uint8Array): void {
    const writer = new Writer(payload.length + 32)
    writeUserStreamHeader(writer, payload.length)
    writer.raw(payload)
    this.open(from, host, {
      kind: 'user',
      timeoutMs: from.settings.tcpTimeoutMs,
      request: new PlainContent(writer.view()),
      serve: (to, request) => {
        const { bytes, end } = this.layers.open(request, 'request')
        to.application?.received(bytes.slice(end - payload.length, end))
        to.application?.act()
        return READ
      },
      callbacks: { answered: nothing, failed: nothing },
    })
  }

  /**
   * Sends a message of the key/value store over a link, the long-lived connection between two
   * members. Lost segments are retransmitted until the link times out. Returns the delay after
   * which the sender knows the outcome.
   */
  byLink(from: SimulatedMember, name: string, bytes: Uint8Array): number {
    const { network, now } = this.world
    const { silenceMs } = linkLimits
    const to = this.world.memberNamed(name)
    if (to === undefined) return silenceMs
    const wayMs = network.legMs(from.index, to.index, now, silenceMs, false)
    if (wayMs >= silenceMs) return silenceMs
    this.world.streamBytes(from, to, bytes.length)
    this.world.after(wayMs, () =>
      to.whenAwake(() => to.application?.keyValue?.received(from.name, bytes)),
    )
    return wayMs
  }

  /**
   * Handles a push/pull request. As in a real `Memberlist` and in HashiCorp's Go library, the reply
   * is built before the peer's state is merged.
   */
  private answerState(to: SimulatedMember, request: StreamContent, host: string): StreamContent {
    if (request instanceof StateMessage && this.isKnown(to, request)) {
      const userState = localStateOf(to)
      const answer = contentOf(to, to.running.beginState(request.join, userState), userState)
      this.passOver(to, request)
      return answer
    }
    const merge = this.beginMerge(to, request, host)
    const userState = merge.isMembersOnly ? EMPTY : localStateOf(to)
    const answer = contentOf(to, to.running.beginAnswer(merge, userState), userState)
    this.take(to, merge, host)
    return answer
  }

  /** Merges the reply to a push/pull. Returns the follow-up request, if one is needed. */
  private takeAnswer(
    from: SimulatedMember,
    answer: StreamContent,
    host: string,
    exchange: PushPull,
  ): StateEncoder | undefined {
    if (answer instanceof StateMessage && this.isKnown(from, answer)) {
      this.passOver(from, answer)
      return undefined
    }
    const merge = this.beginMerge(from, answer, host)
    exchange.listen(merge)
    return this.take(from, merge, host) ? exchange.followUp(merge) : undefined
  }

  private isKnown(at: SimulatedMember, state: StateMessage): boolean {
    return this.world.skipsKnownStates && state.isKnownTo(at)
  }

  private passOver(at: SimulatedMember, state: StateMessage): void {
    state.settle()
    this.mergeUserState(at, state.userState)
  }

  private beginMerge(at: SimulatedMember, content: StreamContent, host: string): StateMerge {
    const { bytes, start, end }: Received = this.layers.open(content, 'request')
    return at.running.beginMerge(bytes, start, end, host)
  }

  /**
   * Verifies a peer's state and merges it into the member `at`. Returns false if the state was
   * refused.
   */
  private take(at: SimulatedMember, merge: StateMerge, host: string): boolean {
    at.beforeChange()
    merge.verify(ALL)
    if (merge.failure !== undefined) {
      at.rejected(merge.failure, host)
      return false
    }
    merge.apply(at.now, ALL)
    this.mergeUserState(at, merge.userState.copy())
    return true
  }

  private mergeUserState(at: SimulatedMember, state: Uint8Array): void {
    if (state.length > 0) at.application?.messages.mergeRemoteState(state)
    at.application?.act()
  }

  private open(from: SimulatedMember, host: string, call: StreamCall): void {
    const { world } = this
    const { kind, timeoutMs, request, serve, callbacks } = call
    const to = world.memberAt(host)
    if (to === undefined) {
      world.after(timeoutMs, () => from.whenAwake(callbacks.failed))
      return
    }
    world.streamed(from, to, kind, 'opened', request)
    const exchange = new Exchange(
      world,
      from,
      to,
      timeoutMs,
      this.observed(from, to, kind, callbacks),
    )
    exchange.ask(() => {
      world.streamBytes(from, to, this.layers.bytesOnWire(request, 'request'))
      world.streamed(from, to, kind, 'asked', request)
      return serve(to, request)
    })
  }

  /**
   * Wraps the callbacks of a stream, so that its outcome is also recorded as an event of the run.
   * The callbacks are skipped if the requesting process has exited.
   */
  private observed(
    from: SimulatedMember,
    to: SimulatedMember,
    kind: StreamKind,
    { answered, failed }: ExchangeCallbacks<Answer>,
  ): ExchangeCallbacks<Answer> {
    const { world } = this
    const { processNumber } = from
    return {
      answered: (answer) => {
        if (from.processNumber !== processNumber) return
        const content = answer === READ ? undefined : answer
        if (content !== undefined) {
          world.streamBytes(to, from, this.layers.bytesOnWire(content, 'reply'))
        }
        world.streamed(from, to, kind, 'answered', content)
        answered(answer)
      },
      failed: () => {
        if (from.processNumber !== processNumber) return
        world.streamed(from, to, kind, 'failed', undefined)
        failed()
      },
    }
  }
}

function localStateOf(member: SimulatedMember): Uint8Array {
  return member.application?.messages.localState() ?? EMPTY
}

/**
 * Wraps a push/pull message. A message with the whole member table is encoded only on demand. A
 * message with only part of the table is usually short, and is encoded at once.
 */
function contentOf(
  member: SimulatedMember,
  encoder: StateEncoder,
  userState: Uint8Array,
): StreamContent {
  if (!encoder.isComplete) return new PlainContent(encoder.whole())
  return new StateMessage(member, encoder, userState)
}

function nothing(): void {
  // The sender of a user message or a forged push/pull ignores the outcome of its stream.
}
