// The door to the protocol: its `Engine`, and what the calls of that speak of. Nothing else in this
// folder is imported from outside of it.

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
export type { ChoosePartners, PartnerChoice } from './partners.ts'
export type { PushPull } from './push-pull.ts'
export type { BroadcastOutcome } from './queue.ts'
export type { Random } from './random.ts'
export { type NodeRecord, Registry } from './registry.ts'
export { goRules, ourRules, type Rules, swimRules } from './rules.ts'
export type { SelfDescription } from './self.ts'
export type { Source } from './source.ts'
export { ALIVE, DEAD, isGone, LEFT, type State, SUSPECT } from './state.ts'
export type { StateEncoder } from './state-encoder.ts'
export type { PeerEntry, StateMerge } from './state-merge.ts'
export type { ProtocolStats } from './statistics.ts'
export { chooseByZone } from './zones.ts'
