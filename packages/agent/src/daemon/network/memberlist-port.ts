import type { Memberlist, MemberlistEvent } from '@hearsay/memberlist'

type Internals = Memberlist['internal']

/** The part of `Memberlist` that the agent uses. Tests replace it with a small fake. */
export type AgentMemberlist = Pick<
  Memberlist,
  | 'allMembers'
  | 'bound'
  | 'broadcast'
  | 'health'
  | 'join'
  | 'keyring'
  | 'leave'
  | 'local'
  | 'member'
  | 'members'
  | 'nameTakenBy'
  | 'ping'
  | 'send'
  | 'sendReliable'
  | 'settings'
  | 'shutdown'
  | 'stats'
  | 'updateMeta'
> & {
  readonly internal: Pick<
    Internals,
    'crashListeners' | 'findMismatch' | 'forget' | 'reconnect' | 'search'
  > &
    Partial<Pick<Internals, 'addressProblem' | 'isCertificateExpired'>>
  on(name: 'event', listener: (event: MemberlistEvent) => void): unknown
}
