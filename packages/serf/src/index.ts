export type { ClusterKeys, KeyOptions, KeyResponses } from './cluster-keys.ts'
export type {
  MemberEvent,
  QueryEvent,
  SerfEvent,
  SerfListener,
  SerfWarning,
  UserEvent,
} from './events.ts'
export { serfLimits } from './limits.ts'
export {
  type QueryOptions,
  type SerfCreateOptions,
  type SerfOptions,
  serfSettings,
} from './options.ts'
export type { DropReason } from './protocol/effects.ts'
export type { SerfMember } from './protocol/membership.ts'
export type { QueryReply } from './protocol/queries.ts'
export { Serf, type SerfStats } from './serf.ts'
export { isSerfMessage } from './wire/messages.ts'
export type { Coordinate, KeyResponse } from './wire/payloads.ts'
export { decodeTags, encodeTags, type Tags } from './wire/tags.ts'
