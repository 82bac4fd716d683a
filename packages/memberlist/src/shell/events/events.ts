import type { RejectionReason } from '../../wire/rejection.ts'
import type { JoinResult } from '../join/join.ts'
import type { Member } from '../member.ts'

/**
 * Everything that a member reports, in the order in which it happened. `type` tells the events
 * apart.
 */
export type MemberlistEvent =
  /** A member that was unknown, had failed or had left is alive. */
  | { readonly type: 'join'; readonly member: Member }
  /** An alive member changed its metadata, address or versions. */
  | { readonly type: 'update'; readonly member: Member; readonly previous: Member }
  /** A member is suspected to have failed. It can refute the suspicion until the deadline. */
  | { readonly type: 'suspect'; readonly member: Member; readonly from: string }
  /** A suspected member has refuted the suspicion. */
  | { readonly type: 'alive'; readonly member: Member }
  /**
   * A member failed: it did not refute a suspicion in time, or its process was found to have
   * crashed.
   */
  | {
      readonly type: 'fail'
      readonly member: Member
      readonly from: string
      /**
       * Present if the member was declared failed sooner than a suspicion could have timed out on
       * this member. A one-second outage can cause that, so wait this long for a `join` event
       * before you rely on the failure.
       */
      readonly provisionalMs?: number
    }
  /** A member has left on purpose. */
  | { readonly type: 'leave'; readonly member: Member }
  /** A member that had failed or left was removed from the list. */
  | { readonly type: 'forget'; readonly member: Member }
  /** An application message has arrived, either broadcast or sent directly. */
  | {
      readonly type: 'message'
      readonly bytes: Buffer
      readonly via: 'packet' | 'stream'
      /**
       * The sender, if known. A Go member does not send its name on a stream, so its messages
       * have a sender only if exactly one member is at the stream's source IP address.
       */
      readonly from: Member | undefined
      readonly host: string
      readonly port: number
    }
  /**
   * While this member was alone, a background attempt to join had a different outcome than the
   * previous attempt.
   */
  | { readonly type: 'joined'; readonly result: JoinResult }
  /** Another process uses the name of a member, at another address. */
  | { readonly type: 'conflict'; readonly existing: Member; readonly other: Member }
  /**
   * The local health score has changed. 0 is healthy, and each point makes this member wait longer
   * before it suspects others.
   */
  | { readonly type: 'health'; readonly score: number }
  /** This process was paused, or its event loop was blocked, for `pausedMs`. */
  | { readonly type: 'pause'; readonly pausedMs: number }
  | MemberlistWarning

/**
 * A problem that an operator should know about. Most warnings are not repeated for the same code
 * and host within 30 s.
 */
export interface MemberlistWarning {
  readonly type: 'warning'
  readonly code: WarningCode
  /** What happened and what to do, in whole sentences. */
  readonly text: string
  readonly host?: string
  readonly port?: number
}

export type WarningCode =
  | RejectionReason
  /** A member answers over TCP but not over UDP. */
  | 'udp-blocked'
  /**
   * Links to a member cannot be opened, for example because its port is blocked, or keep stalling.
   */
  | 'links-blocked'
  /**
   * This member needs more links than allowed, so each new link closes the least recently used one.
   */
  | 'links-crowded'
  /**
   * A hook, listener or `beforeLeave` task of the application failed. This includes a hook that
   * returned the wrong type. The member continues.
   */
  | 'callback-failed'
  /** The transport reports a problem, such as a TLS certificate that was refused. */
  | 'transport'
  /**
   * A peer that may be a Go program sees the capability record that we append to our metadata, and
   * may mistake it for application data. This is reported once.
   */
  | 'metadata-record'
  /**
   * A push/pull, join or reconnection failed, other members cannot reach the advertised address, or
   * the transport has broken.
   */
  | 'exchange-failed'
  /** Another running process has this member's name. */
  | 'name-taken'
  /** A queue or another limit is exhausted, so messages, events or streams were dropped. */
  | 'overload'
  /** The process was paused, or its event loop was blocked. */
  | 'stalled'
