import type { Core } from '../core.ts'
import type { Task } from '../effects.ts'
import type { NodeRecord } from '../table/registry.ts'
import { ALIVE } from '../table/state.ts'
import { AwaitedAck, askToPing, sendPing } from './ping.ts'
import type { WatchReport, WatchStream, WatchStreams } from './watch-streams.ts'

const ROUNDS = 3
const ROUND_MS = 50

/**
 * Finds out whether a member has crashed, after our idle connection to it (see `Watch`) has closed.
 * In three rounds, 50 ms apart, the check connects to the member, pings it, and asks other members
 * (the helpers) to ping it. It also pings the helpers themselves.
 *
 * - If the member answers in any way, it is alive.
 * - If a connection is refused and a helper acks its own ping, the member has crashed.
 * - Otherwise the check ends without a result, and the normal probes decide. It ends once a probe
 *   timeout and two round trips have passed after the rounds.
 *
 * The helper's ack shows that we are not the member that is cut off. A cluster of two has no
 * helper, so there the refused connection is enough.
 */
export class CrashCheck implements Task {
  isOver = false
  private readonly core: Core
  private readonly streams: WatchStreams
  private readonly record: NodeRecord
  private readonly ended: (hasCrashed: boolean) => void
  private readonly helpers: NodeRecord[]
  private readonly dials: WatchStream[] = []
  private readonly answer: AwaitedAck
  private readonly helpersAnswer: AwaitedAck
  /** The extra time that we wait for an ack, to allow for the round trip to the member. */
  private readonly allowanceMs: number
  private readonly givesUpAt: number
  private rounds = 0
  private isRefused = false
  private isWitnessed: boolean
  /** An ack may still be in flight until this time. */
  private waitsUntil = 0

  constructor(
    core: Core,
    streams: WatchStreams,
    slot: number,
    roundTripMs: number,
    ended: (hasCrashed: boolean) => void,
  ) {
    const { members, settings, self, now } = core
    this.core = core
    this.streams = streams
    this.record = members.record(slot)
    this.ended = ended
    this.allowanceMs = 2 * roundTripMs
    this.givesUpAt = now + ROUNDS * ROUND_MS + this.allowanceMs + settings.probeTimeoutMs
    const drawn: number[] = []
    members.pick('indirect-target', Math.max(1, settings.indirectChecks), drawn, (each) => {
      return each !== self && each !== slot && members.state(each) === ALIVE
    })
    this.helpers = drawn.map((each) => members.record(each))
    this.isWitnessed = members.present === 2
    this.answer = new AwaitedAck(core, () => this.finish(false))
    this.helpersAnswer = new AwaitedAck(core, () => {
      this.isWitnessed = true
      // This helper (a member that we asked to ping the target) has only now answered us. It may
      // also have pinged the target only just now, so allow time for the target's ack.
      this.waitForAcks()
    })
    this.timedOut()
  }

  timedOut(): void {
    const { now, effects } = this.core
    if (this.rounds++ < ROUNDS) this.runRound()
    else if (this.isRefused && this.isWitnessed && now >= this.waitsUntil) this.finish(true)
    else if (now >= this.givesUpAt) this.finish(false)
    if (this.isOver) return
    const leftMs = this.rounds >= ROUNDS && this.waitsUntil > now ? this.waitsUntil - now : ROUND_MS
    effects.setTimer({ kind: 'crash-check', task: this }, Math.ceil(leftMs))
  }

  /** Cancels the check without calling `ended`. */
  end(): void {
    this.isOver = true
    this.answer.end()
    this.helpersAnswer.end()
    for (const dial of this.dials) this.streams.close(dial)
  }

  private runRound(): void {
    const { core, record, answer, helpersAnswer } = this
    // Connect before sending the pings. After a container stops, its address refuses connections
    // only for a moment, and we need that refusal as evidence of the crash.
    const dial = { record, reported: this.dialled }
    this.dials.push(dial)
    this.streams.open(dial)
    sendPing(core, record, answer.sequence)
    for (const helper of this.helpers) {
      askToPing(core, helper, record, answer.sequence, false)
      if (!this.isWitnessed) sendPing(core, helper, helpersAnswer.sequence)
    }
    this.waitForAcks()
  }

  private waitForAcks(): void {
    this.waitsUntil = this.core.now + ROUND_MS + this.allowanceMs
  }

  private readonly dialled = (report: WatchReport): void => {
    if (report === 'refused') this.isRefused = true
    else if (report === 'held' || report === 'declined') this.finish(false)
  }

  private finish(hasCrashed: boolean): void {
    this.end()
    this.ended(hasCrashed)
  }
}
