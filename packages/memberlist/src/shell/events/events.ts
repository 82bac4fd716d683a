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
  /** A member is suspected to have failed; it has until the deadline to refute. */
  | { readonly type: 'suspect'; readonly member: Member; readonly from: string }
  /** A suspected member refuted. */
  | { readonly type: 'alive'; readonly member: Member }
  /** A member failed: its suspicion ran out, or its process was found to have crashed. */
  | {
      readonly type: 'fail'
      readonly member: Member
      readonly from: string
      /**
       * Present if the verdict came sooner than a suspicion could have ended here. An outage of a
       * second can cause such a verdict, so wait this long for `join` before you rely on it.
       */
      readonly provisionalMs?: number
    }
  /** A member has left on purpose. */
  | { readonly type: 'leave'; readonly member: Member }
  /** A failed or left member was forgotten. */
  | { readonly type: 'forget'; readonly member: Member }
  /** A message of the application, from a broadcast or sent directly. */
  | {
      readonly type: 'message'
      readonly bytes: Uint8Array
      readonly via: 'packet' | 'stream'
      /**
       * The member that sent it, if known. Go and releases before 0.8 do not name themselves on a
       * stream, so there it is the only member at the IP address that the stream came from.
       */
      readonly from: Member | undefined
      readonly host: string
      readonly port: number
    }
  /** An attempt to join in the background had another outcome than the one before. */
  | { readonly type: 'joined'; readonly result: JoinResult }
  /** Another process uses the name of a member, at another address. */
  | { readonly type: 'conflict'; readonly existing: Member; readonly other: Member }
  /** Local health has changed. 0 is healthy; each point makes us slower to suspect others. */
  | { readonly type: 'health'; readonly score: number }
  /** This process stood still for this long. */
  | { readonly type: 'pause'; readonly pausedMs: number }
  | MemberlistWarning

/** Something an operator should know. Reported once per peer and interval, not per packet. */
export interface MemberlistWarning {
  readonly type: 'warning'
  readonly code: WarningCode
  /** One sentence: what happened and what to do. */
  readonly text: string
  readonly host?: string
  readonly port?: number
}

export type WarningCode =
  | RejectionReason
  /** A member answers over TCP but not over UDP. */
  | 'udp-blocked'
  /** A member's port for links cannot be reached. */
  | 'links-blocked'
  /** There are more members than links, so these take turns. */
  | 'links-crowded'
  /** A delegate or listener of the application threw an error. The member continues. */
  | 'callback-failed'
  /** A call got an unknown option or a wrong type, or a hook returned one. */
  | 'bad-argument'
  /** The transport reports a problem, such as a TLS certificate that was refused. */
  | 'transport'
  /** A foreign member sees the record for links at the end of our metadata. Reported once. */
  | 'metadata-record'
  /** A push/pull, join or reconnection failed. */
  | 'exchange-failed'
  /** Another process has our name and answers for it. */
  | 'name-taken'
  /** A queue is full and drops messages. */
  | 'overload'
  /** The process stood still. */
  | 'stalled'
