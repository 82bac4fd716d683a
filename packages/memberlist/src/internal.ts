// The door for our own packages: the simulator runs the core.

export { type CancelTimer, type Clock, realTimers, systemClock, timeoutSignal } from './clock.ts'
export { badSetting, resolveSettings } from './config.ts'
export * from './core/index.ts'
export * from './index.ts'
export { readInputFile, readJsonFile } from './input/file.ts'
export { parseJsonInput } from './input/json.ts'
export { isPrintable, printable, printableWithStack, unprintable } from './input/printable.ts'
export { decodeText, encodingOf, TextReader } from './input/text.ts'
export {
  cleanEnvironment,
  cleanJoinAddress,
  isServiceLink,
  splitList,
  splitPairs,
  withoutScheme,
} from './input/variables.ts'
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
export { defaultMemberEnvironment, type MemberEnvironment } from './shell/environment.ts'
export { DEFAULT_PORT } from './shell/preparation.ts'
export { within } from './shell/timeout.ts'
export { endpointText } from './transport/address.ts'
export { advertiseHost } from './transport/advertise.ts'
export { listen } from './transport/bind.ts'
export { parseJoinAddress } from './transport/join-address.ts'
export { mapBounded } from './transport/resolve.ts'
export { writeDead, writeSuspect } from './wire/accusation.ts'
export { writeAck } from './wire/ack.ts'
export { writeAlive, writePushPullNode } from './wire/alive.ts'
export { ByteReader, ByteWriter } from './wire/bytes.ts'
export { bytesFromHost, hostFromBytes } from './wire/host.ts'
export { PacketBuilder } from './wire/packet-builder.ts'
export type { PacketSecurity } from './wire/packet-security.ts'
export { writePing } from './wire/ping.ts'
export { writePushPullHeader } from './wire/push-pull.ts'
export type { RejectionReason } from './wire/rejection.ts'
export type { StreamMessage, StreamRole } from './wire/stream.ts'
export { StreamReader } from './wire/stream-reader.ts'
export { StreamSealer } from './wire/stream-sealer.ts'
export { bytesFromText, textFromBytes } from './wire/text.ts'
export { writeUserPacket, writeUserStreamHeader } from './wire/user.ts'
export { Writer } from './wire/writer.ts'
