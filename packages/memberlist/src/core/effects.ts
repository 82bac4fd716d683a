import type { RejectionReason } from '../wire/rejection.ts'
import type { Address } from './packets/source.ts'
import type { NodeRecord } from './table/registry.ts'
import type { State } from './table/state.ts'
import type { Suspicion } from './verdicts/suspicion.ts'

/** What the engine wants done. Its driver takes note, and acts once the engine has returned. */
export interface Effects {
  /**
   * Returns false if it is already known that the packet cannot arrive.
   * @param messages how many messages the packet has
   * @param type type byte of the first message
   */
  sendPacket(bytes: Uint8Array, host: string, port: number, messages: number, type: number): boolean
  /** Opens a stream. The outcome is passed to the `Engine` method that `StreamRequest` names. */
  openStream(request: StreamRequest): void
  /** Calls `Engine.timerFired` with this timer after the delay. Timers cannot be cancelled. */
  setTimer(timer: Timer, delayMs: number): void
  /** Something happened that the application may want to know. */
  emit(event: CoreEvent): void
  /** Bytes from the network were refused. Called for each of them. */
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
  /** The fallback ping; answered by `Engine.streamPingAnswered(now, probe, ok)`. */
  | {
      readonly kind: 'ping'
      readonly probe: Probed
      /** The message to send, ready for the stream. */
      readonly question: Uint8Array
      readonly timeoutMs: number
    }
  /** A push/pull with one member; see `Engine.beginPushPull`. */
  | { readonly kind: 'push-pull'; readonly record: NodeRecord; readonly isMembersOnly?: boolean }
  /**
   * Sends this ping, which only the member that it names will answer. If it is answered, joins that
   * address. The engine does not wait for the outcome.
   */
  | { readonly kind: 'reconnect'; readonly to: Address; readonly question: Uint8Array }
  /**
   * Joins these addresses again; call `Engine.joinTried` when that has ended or waits for silent ones.
   * Resolve names anew. Unless `isAlone`, skip the addresses at which a member is known to be alive.
   */
  | { readonly kind: 'rejoin'; readonly addresses: readonly string[]; readonly isAlone: boolean }

/** A timer names its task. Nobody cancels it: after the end of its task it does nothing. */
export type Timer =
  | { readonly kind: 'probe' }
  /** A probe interval that began while the previous probe was still running. */
  | { readonly kind: 'probe-again' }
  | { readonly kind: TaskTimer; readonly task: Task }
  | { readonly kind: 'own-name' }
  /** For whichever suspicion of that slot is running when it fires. */
  | { readonly kind: 'suspicion'; readonly slot: number; readonly dueAt: number }
  | { readonly kind: 'gossip' }
  | { readonly kind: 'sync'; readonly dueAt: number }

export interface Task {
  readonly isOver: boolean
  /** A timer with this task has fired, and it is not over. */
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

/** Whether the timer has no effect, as most of them: the ack has arrived long before. */
export function isOutdated(timer: Timer): boolean {
  return 'task' in timer && timer.task.isOver
}

/** What we know about a member at one moment. */
export interface KnownMember {
  readonly record: NodeRecord
  readonly state: State
  readonly incarnation: number
  /** Monotonic ms of the last change of state. */
  readonly since: number
  /** Of the last probe. 0: none was measured. */
  readonly roundTripMs: number
  readonly suspicion: Pick<Suspicion, 'from' | 'deadline'> | undefined
  readonly isSelf: boolean
}

/** What happened. Each member is described as it was at that moment. */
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
      /** The name that the message gives for its sender. */
      readonly sender?: Uint8Array | undefined
    }
  | { readonly type: 'conflict'; readonly member: KnownMember; readonly other: NodeRecord }
  /** Whether another process has our name was checked; `holder` is that process. */
  | { readonly type: 'name'; readonly holder: NodeRecord | undefined }
  | { readonly type: 'health'; readonly score: number }
  | { readonly type: 'pause'; readonly pausedMs: number }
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
      /** Undefined when no ack came in time. */
      readonly roundTripMs: number | undefined
      readonly payload: Uint8Array
    }
