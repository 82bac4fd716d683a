// The entry point of the protocol: `Engine`, and the types, constants and functions that its
// callers need. Code outside this folder imports the protocol only through this file.

export type { CoreOptions, Hooks } from './core.ts'
export {
  type CoreEvent,
  type DirectPing,
  type Effects,
  isOutdated,
  type KnownMember,
  type StreamRequest,
  type Timer,
} from './effects.ts'
export { Engine } from './engine.ts'
export * from './formulas.ts'
export type { ChoosePartners, PartnerChoice } from './gossip/partners.ts'
export type { BroadcastOutcome } from './gossip/queue.ts'
export { chooseByZone, drawFromZones, groupByZone, type Zones } from './gossip/zones.ts'

export {
  FAR_RENEWAL_MS,
  WATCH_IDLE_MS,
  type WatchReport,
  type WatchStream,
  type WatchStreams,
} from './probe/watch-streams.ts'

export { goRules, ourRules, type Rules, swimRules } from './rules.ts'

export type { ProtocolStats } from './statistics.ts'
export type { PushPull } from './sync/push-pull.ts'
export type { StateEncoder } from './sync/state-encoder.ts'
export type { PeerEntry, StateMerge } from './sync/state-merge.ts'
export { type NodeRecord, Registry } from './table/registry.ts'
export { ALIVE, DEAD, isGone, LEFT, type State, SUSPECT } from './table/state.ts'
