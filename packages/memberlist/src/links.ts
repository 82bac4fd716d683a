// The entry point for our own packages that run links. Applications use `MemberLinks`.

export type { Budget } from './links/budget.ts'
export { type Content, type OutgoingContent, PARSED } from './links/content.ts'
export { linkLimits } from './links/limits.ts'
export type { LinkState } from './links/link.ts'
export type {
  IncomingRequest,
  OutgoingRequest,
  OutgoingResponse,
  Priority,
  RequestResult,
} from './links/requests/types.ts'
export type {
  LinkEnvironment,
  LinkPipe,
  LinkSockets,
  PipeHandler,
} from './links/sockets/environment.ts'
export { type Handshakes, OWN_HANDSHAKES } from './links/sockets/handshakes.ts'
export { LinkNode, type LinkNodeOptions, linkPorts } from './links/sockets/link-node.ts'
export { type AddressedTail, sendTails } from './links/sockets/tail.ts'
export type { Messages, Run } from './links/topics/codec.ts'
export type { GapReason } from './links/topics/subscriber.ts'
export type { Publication } from './links/topics/topic.ts'
