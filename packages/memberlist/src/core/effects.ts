import type { RejectionReason } from '../wire/rejection.ts'
import type { Address } from './packets/source.ts'
import type { NodeRecord } from './table/registry.ts'
import type { State } from './table/state.ts'
import type { Suspicion } from './verdicts/suspicion.ts'

/**
 * The I/O that the engine requests from its driver, the code that owns the sockets and timers. The
 * engine calls these methods in the middle of its own work, and is not reentrant. So the driver
 * must not pass it a packet or fire a timer until the current call to the engine has returned.
 */
export interface Effects {
  /**
   * Sends a packet. Returns false if it is already known that the packet cannot arrive.
   * @param messages the number of messages in the packet
   * @param type the type byte of the first message
   */
  sendPacket(bytes: Uint8Array, host: string, port: number, messages: number, type: number): boolean
  /** Opens a TCP stream. Each kind of `StreamRequest` says how to report the outcome. */
  openStream(request: StreamRequest): void
  /** Calls `Engine.timerFired` with this timer after the delay. Timers cannot be cancelled. */
  setTimer(timer: Timer, delayMs: number): void
  /** Reports an event that may interest the application. */
  emit(event: CoreEvent): void
  /** Reports invalid or unwanted input from the network, once for each packet or message. */
  rejected(reason: RejectionReason, host: string, port: number): void
}

export interface Probed {
  readonly record: NodeRecord
  answeredByStream: boolean
}

export interface DirectPing {
  readonly record: NodeRecord
}

export type StreamRequest =
  /** The fallback ping over TCP. Report the outcome with `Engine.streamPingAnswered`. */
  | {
      readonly kind: 'ping'
      readonly probe: Probed
      /** The encoded ping message. */
      readonly message: Uint8Array
      readonly timeoutMs: number
    }
  /** A push/pull with one member; see `Engine.beginPushPull`. */
  | { readonly kind: 'push-pull'; readonly record: NodeRecord; readonly isMembersOnly?: boolean }
  /**
   * Asks the driver to send `message`, a ping, to the address over TCP, and to join that address if
   * an ack comes. The ping names a member, so no other process will answer it. The engine does not
   * wait for the outcome.
   */
  | { readonly kind: 'reconnect'; readonly to: Address; readonly message: Uint8Array }
  /**
   * Asks the driver to join these addresses again, with a fresh DNS lookup. Unless `isAlone` is
   * set, the driver skips the addresses of live members. It must call `Engine.joinTried` when the
   * attempt ends, or earlier if the attempt stalls.
   */
  | { readonly kind: 'rejoin'; readonly addresses: readonly string[]; readonly isAlone: boolean }

/**
 * A timer as plain data. Timers are never cancelled. A timer that is no longer needed still fires,
 * and the engine ignores it.
 */
export type Timer =
  | { readonly kind: 'probe' }
  /** Starts the probe that became due while the previous probe was still running. */
  | { readonly kind: 'probe-again' }
  | { readonly kind: TaskTimer; readonly task: Task }
  | { readonly kind: 'own-name' }
  /**
   * Checks whether the member in this slot has been suspected for long enough to be declared dead.
   */
  | { readonly kind: 'suspicion'; readonly slot: number; readonly dueAt: number }
  | { readonly kind: 'gossip' }
  | { readonly kind: 'news' }
  | { readonly kind: 'sync'; readonly dueAt: number }

export interface Task {
  readonly isOver: boolean
  /** Called when a timer of this task fires, unless the task is over. */
  timedOut(): void
}

type TaskTimer =
  | 'probe-timeout'
  | 'probe-end'
  | 'ping-timeout'
  | 'relay-timeout'
  | 'relay-end'
  | 'liveness-check'
  | 'choose-watched'
  | 'crash-check'
  | 'repeat-verdict'

/**
 * Whether the timer belongs to a task that has already finished, so that firing it would do
 * nothing. That is the usual case for a ping's timeout, since the ack arrives long before.
 */
export function isOutdated(timer: Timer): boolean {
  return 'task' in timer && timer.task.isOver
}

/** A snapshot of one member's entry in the table. */
export interface KnownMember {
  readonly record: NodeRecord
  readonly state: State
  readonly incarnation: number
  /** When the member's state last changed, in monotonic ms. */
  readonly since: number
  /** The round-trip time of the last probe that got a direct ack, or 0 if there was none. */
  readonly roundTripMs: number
  readonly suspicion: Pick<Suspicion, 'from' | 'deadline'> | undefined
  readonly isSelf: boolean
}

/** An event of the protocol. Its `member` is a snapshot from the moment of the event. */
export type CoreEvent =
  | { readonly type: 'join'; readonly member: KnownMember }
  | { readonly type: 'update'; readonly member: KnownMember; readonly previous: NodeRecord }
  | { readonly type: 'suspect'; readonly member: KnownMember; readonly from: string }
  | { readonly type: 'alive'; readonly member: KnownMember }
  | {
      readonly type: 'fail'
      readonly member: KnownMember
      readonly from: string
      readonly provisionalMs: number
    }
  | { readonly type: 'leave'; readonly member: KnownMember }
  | { readonly type: 'forget'; readonly member: KnownMember }
  | {
      readonly type: 'message'
      readonly via: 'packet' | 'stream'
      readonly bytes: Uint8Array
      readonly host: string
      readonly port: number
      /** The sender's name, as stated in the message. */
      readonly sender?: Uint8Array | undefined
    }
  | { readonly type: 'conflict'; readonly member: KnownMember; readonly other: NodeRecord }
  /**
   * The result of checking whether another process uses our name. `holder` is that process, or
   * undefined if there is none.
   */
  | { readonly type: 'name'; readonly holder: NodeRecord | undefined }
  | { readonly type: 'health'; readonly score: number }
  | { readonly type: 'pause'; readonly pausedMs: number }
  /** We have seen a member's end (see `CrashCheck`). It comes right before `fail`, or after it. */
  | { readonly type: 'crash'; readonly record: NodeRecord }
  | { readonly type: 'udp-blocked'; readonly record: NodeRecord }
  | {
      readonly type: 'ping-complete'
      readonly record: NodeRecord
      readonly roundTripMs: number
      readonly payload: Uint8Array
    }
  | {
      readonly type: 'ping-done'
      readonly ping: DirectPing
      /** The round-trip time, or undefined if no ack arrived in time. */
      readonly roundTripMs: number | undefined
      readonly payload: Uint8Array
    }
