// Clocks, addresses and other helpers that our own packages share. This entry point is not public.

export { type CancelTimer, type Clock, realTimers, systemClock, within } from './clock.ts'
export { resolveSettings } from './config.ts'
export { attached, detached } from './context.ts'
export { encodingOf } from './encoding.ts'
export { heapShare } from './heap.ts'
export { LONGEST_TIMEOUT_MS } from './limits.ts'
export type { Answer, GivenAnswer, Question, Request } from './links/asks.ts'
export type { Run } from './links/frame.ts'
export type { Pipe } from './links/lanes.ts'
export { linkLimits } from './links/limits.ts'
export type { Connection, Dialling, LinkState } from './links/link.ts'
export { type LinkEffects, Links } from './links/links.ts'
export type { Publication } from './links/publisher.ts'
export type {
  LinkEnvironment,
  LinkPipe,
  LinkSockets,
  PipeHandler,
} from './links/sockets/environment.ts'
export { type LastWords, sendLastWords } from './links/sockets/last-words.ts'
export { LinkNode, type LinkNodeOptions, linkPorts } from './links/sockets/link-node.ts'
export type { GapReason } from './links/subscriber.ts'
export { SegmentedMap } from './segmented-map.ts'
export { defaultMemberEnvironment } from './shell/environment.ts'
export { DEFAULT_PORT } from './shell/preparation.ts'
export { endpointText } from './transport/address.ts'
export { advertiseHost } from './transport/advertise.ts'
export { listen } from './transport/bind.ts'
export { parseJoinAddress } from './transport/join-address.ts'
export { mapBounded } from './transport/resolve.ts'
export { checkServerIdentity } from './transport/tcp/server-identity.ts'
