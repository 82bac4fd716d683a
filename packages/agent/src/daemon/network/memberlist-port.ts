import type { Memberlist, MemberlistEvent } from '@hearsay/memberlist'

/** The part of `Memberlist` that the agent uses. Tests replace it with a small fake. */
export type AgentMemberlist = Pick<
  Memberlist,
  | 'allMembers'
  | 'bound'
  | 'broadcast'
  | 'findMismatch'
  | 'health'
  | 'join'
  | 'keyring'
  | 'leave'
  | 'local'
  | 'member'
  | 'members'
  | 'nameTakenBy'
  | 'ping'
  | 'reconnect'
  | 'search'
  | 'send'
  | 'sendReliable'
  | 'settings'
  | 'shutdown'
  | 'stats'
  | 'updateMeta'
> &
  Partial<Pick<Memberlist, 'addressProblem' | 'isCertificateExpired'>> & {
    on(name: 'event', listener: (event: MemberlistEvent) => void): unknown
  }
