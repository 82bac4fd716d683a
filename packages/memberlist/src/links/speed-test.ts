import { ByteWriter } from '../wire/bytes.ts'
import { encodeFrame } from './frame.ts'
import type { Pipe } from './lanes.ts'
import { type LinkWindow, NEAR_MS } from './window.ts'

/**
 * The padding of each round. A thin line fails the small first round. A traffic shaper lets some
 * kilobytes pass at full speed, so it fails a later round, and is then left with only that round.
 */
const ROUNDS = [2, 10, 10, 10].map((kibibytes) => padding(kibibytes * 1024))
/** The time that all rounds may take beyond their round trips. That needs about 9 Mbit/s. */
const ALLOWED_MS = 30
/** A busy process fails the test just as a thin line does, so the test is repeated. */
const ATTEMPTS = 5
/** The pause after a failed attempt, as a multiple of the time for which it has held up the line. */
const PAUSE_FACTOR = 4

interface Running {
  readonly name: 'running'
  readonly since: number
  readonly round: number
  /** The number of the probe that follows this round's padding. */
  readonly probe: number
}

type State = Running | { readonly name: 'paused'; readonly until: number }

/** The link whose line is tested. */
interface TestedLink {
  readonly peer: { paddedInstanceId: string | undefined }
  readonly instanceId: string
  readonly connection: { readonly pipe: Pipe }
  readonly window: LinkWindow
  probe(now: number): number
}

/**
 * Sends padding to a nearby peer, and widens the link's window if the line proves fast. Otherwise
 * the application's first burst would have to measure the line, and most of it would stay in this
 * process for as long as either event loop is blocked. The padding takes no room in the window.
 */
export class SpeedTest {
  private state: State = { name: 'paused', until: Number.NEGATIVE_INFINITY }
  private attempts = 0
  private readonly link: TestedLink

  constructor(link: TestedLink) {
    this.link = link
  }

  get isRunning(): boolean {
    return this.state.name === 'running'
  }

  /** Whether the next quick round trip will start an attempt. */
  isDue(now: number): boolean {
    const { state, link } = this
    // Padding stalls every link on a path that drops large packets, where small messages would pass.
    if (link.peer.paddedInstanceId === link.instanceId) return false
    const dueAt = state.name === 'running' ? Number.POSITIVE_INFINITY : state.until
    return now >= dueAt && this.attempts < ATTEMPTS && link.window.isUnmeasured
  }

  /** A quick round trip shows that the peer is near, the line empty, and neither process busy. */
  timed(now: number, roundTripMs: number): void {
    if (roundTripMs > NEAR_MS || !this.isDue(now)) return
    this.attempts++
    this.sendRound(now, now, 0)
  }

  probeAnswered(now: number, probe: number): void {
    const { state } = this
    if (state.name !== 'running' || probe < state.probe) return
    const { window, peer } = this.link
    const rounds = state.round + 1
    peer.paddedInstanceId = undefined
    window.padded(now, 0)
    if (now - state.since > rounds * window.roundTripMs + ALLOWED_MS) this.pause(now, state)
    else if (rounds < ROUNDS.length) this.sendRound(now, state.since, rounds)
    else this.pass()
  }

  private sendRound(now: number, since: number, round: number): void {
    const { link } = this
    link.connection.pipe.write(ROUNDS[round])
    link.peer.paddedInstanceId = link.instanceId
    link.window.padded(now, ROUNDS[round].length)
    this.state = { name: 'running', since, round, probe: link.probe(now) }
  }

  private pause(now: number, { since }: Running): void {
    this.state = { name: 'paused', until: now + PAUSE_FACTOR * (now - since) }
  }

  private pass(): void {
    this.state = { name: 'paused', until: Number.POSITIVE_INFINITY }
    const { window, connection } = this.link
    // Data that is already waiting uses the new room when its next checkpoint is confirmed.
    window.provedFast()
    connection.pipe.limitRecords?.(window.recordBytes)
  }
}

/** A ping with trailing bytes, which the peer ignores. */
function padding(bytes: number): Uint8Array {
  const ping = encodeFrame({ type: 'ping' }).subarray(4)
  return new ByteWriter().beginFrame().raw(ping).raw(new Uint8Array(bytes)).takeFrame()
}
