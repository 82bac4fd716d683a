import { limits } from '../limits.ts'
import { PUSH_PULL } from './message-type.ts'
import { Fields, type Reader } from './reader.ts'
import { EMPTY, Span } from './span.ts'
import type { Writer } from './writer.ts'

// The push/pull message, with which two members exchange their tables on a stream. `alive.ts` has
// the format of a node, which is one member's entry.
//
// pushPull = 06 header node* state
//
// header = map
//   Join          bool     the request is part of a join; the reply repeats it
//   Nodes         int      how many nodes follow
//   UserStateLen  int      how many bytes of the delegate's state follow them
//   Digest        bytes    our extension, which Go skips: 8 bytes for each part of the table.
//                          The reply may omit the parts whose digests match
//   MembersOnly   bool     also our extension: the reply should omit the user state
const JOIN = 0
const NODES = 1
const USER_STATE_LENGTH = 2
const DIGEST = 3
const MEMBERS_ONLY = 4
const fields = new Fields('Join', 'Nodes', 'UserStateLen', 'Digest', 'MembersOnly')

export class PushPullHeaderView {
  nodes = 0
  userStateLength = 0
  join = false
  isMembersOnly = false
  readonly digest = new Span()

  clear(): void {
    this.nodes = 0
    this.userStateLength = 0
    this.join = false
    this.isMembersOnly = false
    this.digest.clear()
  }
}

/** Decodes the header after the type byte. Counts above our `limits` fail as `too-large`. */
export function decodePushPullHeader(reader: Reader, view: PushPullHeaderView): boolean {
  view.clear()
  let field = -1
  for (let left = reader.readMapHeader(); left > 0; left--) {
    field = reader.readField(fields, field + 1)
    if (field === JOIN) view.join = reader.readBoolean()
    else if (field === NODES) view.nodes = reader.readUnsigned(Number.MAX_SAFE_INTEGER)
    else if (field === USER_STATE_LENGTH) {
      view.userStateLength = reader.readUnsigned(Number.MAX_SAFE_INTEGER)
    } else if (field === DIGEST) reader.readSpan(view.digest)
    else if (field === MEMBERS_ONLY) view.isMembersOnly = reader.readBoolean()
    else reader.skip()
    if (reader.failure !== undefined) return false
  }
  if (view.nodes > limits.pushPullNodes || view.userStateLength > limits.userStateBytes) {
    reader.fail('too-large')
  }
  return reader.failure === undefined
}

/** Writes the type byte and the header. An empty digest is left out, and so is a false `MembersOnly`. */
export function writePushPullHeader(
  writer: Writer,
  nodes: number,
  userStateLength: number,
  join: boolean,
  digest: Uint8Array = EMPTY,
  isMembersOnly = false,
): void {
  writer.u8(PUSH_PULL)
  writer.mapHeader(3 + Number(digest.length > 0) + Number(isMembersOnly))
  writer.key(fields, JOIN)
  writer.boolean(join)
  writer.key(fields, NODES)
  writer.integer(nodes)
  writer.key(fields, USER_STATE_LENGTH)
  writer.integer(userStateLength)
  if (digest.length > 0) {
    writer.key(fields, DIGEST)
    writer.optional(digest)
  }
  if (isMembersOnly) {
    writer.key(fields, MEMBERS_ONLY)
    writer.boolean(true)
  }
}
