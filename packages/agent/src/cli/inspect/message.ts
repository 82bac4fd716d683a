import { Buffer } from 'node:buffer'
import * as wire from '@hearsay/memberlist/wire'
import { read, Undecodable } from './undecodable.ts'

// Converts decoded messages into plain objects, for display and for JSON. The objects have the
// fields of Go's structs, with the same names and in the same order. The exception is a push/pull,
// which shows its members and user state instead of their count and length. A missing field has its
// zero value.
//
// Strings become text. A byte that is not valid UTF-8 becomes a lone surrogate from U+DC80 to
// U+DCFF, which JSON writes as "\udc80" to "\udcff", so no byte is lost and different names stay
// different.
//
// Addresses become text, or "" if they are empty. An IPv4 address in its 16-byte form is shown as
// IPv4, and an address of an invalid length as "?" followed by hex. `Vsn` becomes a list of
// numbers, and all other byte fields become lower-case hex.

export type InspectedStruct = ReturnType<typeof inspectStruct>

export function hexOf(bytes: Uint8Array, start: number, end: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('hex')
}

const hex = ({ bytes, start, end }: wire.Span): string => hexOf(bytes, start, end)
const numbers = (span: wire.Span): number[] => [...span.view()]

function address(span: wire.Span): string {
  if (span.length === 0) return ''
  return wire.hostFromBytes(span.bytes, span.start, span.end) || `?${hex(span)}`
}

function source(view: wire.PingView) {
  return {
    SourceAddr: address(view.sourceAddress),
    SourcePort: view.sourcePort,
    SourceNode: wire.spanText(view.sourceNode),
  }
}

/**
 * Decodes the body of a message of the given type. The reader must be positioned after the type
 * byte. User messages are not handled here.
 * @throws Undecodable
 */
export function inspectStruct(reader: wire.Reader, type: number) {
  switch (type) {
    case wire.PING: {
      const view = read(reader, new wire.PingView(), wire.decodePing)
      return {
        type: 'ping' as const,
        SeqNo: view.sequence,
        Node: wire.spanText(view.node),
        ...source(view),
      }
    }
    case wire.INDIRECT_PING: {
      const view = read(reader, new wire.PingView(), wire.decodePing)
      return {
        type: 'indirectPing' as const,
        SeqNo: view.sequence,
        Target: address(view.target),
        Port: view.port,
        Node: wire.spanText(view.node),
        Nack: view.nack,
        ...source(view),
      }
    }
    case wire.ACK: {
      const view = read(reader, new wire.AckView(), wire.decodeAck)
      return { type: 'ackResp' as const, SeqNo: view.sequence, Payload: hex(view.payload) }
    }
    case wire.NACK: {
      const view = read(reader, new wire.AckView(), wire.decodeAck)
      return { type: 'nackResp' as const, SeqNo: view.sequence }
    }
    case wire.ERR: {
      const view = read(reader, new wire.ErrView(), wire.decodeErr)
      return { type: 'err' as const, Error: wire.spanText(view.message) }
    }
    case wire.SUSPECT:
    case wire.DEAD: {
      const view = read(reader, new wire.AccusationView(), wire.decodeAccusation)
      return {
        type: type === wire.DEAD ? ('dead' as const) : ('suspect' as const),
        Incarnation: view.incarnation,
        Node: wire.spanText(view.node),
        From: wire.spanText(view.from),
      }
    }
    case wire.ALIVE: {
      const view = read(reader, new wire.AliveView(), wire.decodeAlive)
      return {
        type: 'alive' as const,
        Incarnation: view.incarnation,
        Node: wire.spanText(view.node),
        Addr: address(view.address),
        Port: view.port,
        Meta: hex(view.meta),
        Vsn: numbers(view.versions),
      }
    }
    case wire.PUSH_PULL:
      return inspectPushPull(reader)
    default:
      throw new Undecodable('unknown-type', Math.max(0, reader.position - 1))
  }
}

function inspectPushPull(reader: wire.Reader) {
  const view = read(reader, new wire.PushPullHeaderView(), wire.decodePushPullHeader)
  const nodes = []
  for (let left = view.nodes; left > 0; left--) nodes.push(inspectNode(reader))
  const { bytes, position, end } = reader
  if (view.userStateLength > end - position) throw new Undecodable('truncated', end)
  return {
    type: 'pushPull' as const,
    Join: view.join,
    Nodes: nodes,
    UserState: hexOf(bytes, position, position + view.userStateLength),
    // Only hearsay members send a digest. It has 8 bytes for each part of their member table.
    ...(!view.digest.isNil && { Digest: hex(view.digest) }),
  }
}

/**
 * Decodes one member of a push/pull message. `State` is 0 for alive, 1 for suspect, 2 for dead and
 * 3 for left.
 */
function inspectNode(reader: wire.Reader) {
  const view = read(reader, new wire.AliveView(), wire.decodeAlive)
  return {
    Name: wire.spanText(view.node),
    Addr: address(view.address),
    Port: view.port,
    Meta: hex(view.meta),
    Incarnation: view.incarnation,
    State: view.state,
    Vsn: numbers(view.versions),
  }
}
