import { limits } from '../../limits.ts'
import { EMPTY, type Span } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import type { NodeRecord } from '../table/registry.ts'
import { belongsInState } from './state-encoder.ts'

/** Each part of a digest consists of two 32-bit sums, in little-endian order. */
const PART_BYTES = 8
/**
 * The target number of members in each part of the digest. Smaller parts make the digest longer,
 * and larger parts cost more to resend when they differ.
 */
const MEMBERS_IN_PART = 16

/**
 * A short summary of the member table. Two members compare their digests to find out where their
 * tables differ.
 *
 * The table is divided into parts by the low bits of each name's hash, so the number of parts is a
 * power of two. We hash each member over all the fields that a push/pull would send. Each part of
 * the digest holds two sums of such hashes, so the order of the members does not matter.
 *
 * Changing only a member's incarnation, or only its state, never yields the same hash. A part with
 * one such difference therefore always has different sums.
 *
 * Members that are dead or have left are omitted, since each table forgets them at a different
 * time. If a peer considers one of them alive, the digests differ anyway.
 *
 * The digest is no protection against a dishonest peer, which could just as well lie in its
 * messages.
 */
export class Digest {
  private readonly core: Core
  private bytes: Uint8Array = EMPTY
  /** The version of the table from which `bytes` was computed. */
  private version = -1

  constructor(core: Core) {
    this.core = core
  }

  get parts(): number {
    const { rules, members } = this.core
    if (!rules.beyondGo) return 1
    const wanted = members.size / MEMBERS_IN_PART
    return wanted <= 1 ? 1 : Math.min(limits.digestParts, 2 ** Math.round(Math.log2(wanted)))
  }

  /**
   * Returns the digest of the current table. The caller may keep the bytes, but must not modify
   * them.
   */
  of(parts: number): Uint8Array {
    const { core, bytes } = this
    const { members } = core
    if (this.version === members.version && bytes.length === parts * PART_BYTES) return bytes
    const sums = new Uint32Array(2 * parts)
    members.forEach((slot, record) => {
      if (members.isGone(slot) || !belongsInState(core, record)) return
      const place = 2 * partOf(record, parts)
      const incarnation = members.incarnation(slot)
      const state = members.state(slot)
      sums[place] += mix(contentsHash(record) ^ Math.imul(incarnation, 0x85ebca6b), state)
      sums[place + 1] += mix(Math.imul(contentsHash(record), 0xc2b2ae35) + incarnation, state + 4)
    })
    this.bytes = new Uint8Array(parts * PART_BYTES)
    const view = new DataView(this.bytes.buffer)
    for (let place = 0; place < sums.length; place++) view.setUint32(4 * place, sums[place], true)
    this.version = members.version
    return this.bytes
  }

  /** Reuses another engine's digest, after our table was copied from that engine's. */
  copyFrom(other: Digest): void {
    this.bytes = other.of(other.parts)
    this.version = this.core.members.version
  }
}

/** The number of parts in a peer's digest, or 0 if the digest is missing or malformed. */
export function partsOf({ length }: Span | Uint8Array): number {
  const parts = length / PART_BYTES
  const isWellFormed = Number.isInteger(parts) && parts <= limits.digestParts
  return isWellFormed && (parts & (parts - 1)) === 0 ? parts : 0
}

export function isSamePart(ours: Uint8Array, theirs: Uint8Array, part: number): boolean {
  for (let at = part * PART_BYTES; at < (part + 1) * PART_BYTES; at++) {
    if (ours[at] !== theirs[at]) return false
  }
  return true
}

/** The index of the digest part that this member belongs to. `parts` must be a power of two. */
export function partOf(record: NodeRecord, parts: number): number {
  hashRecord(record)
  return record.nameHash & (parts - 1)
}

function contentsHash(record: NodeRecord): number {
  hashRecord(record)
  return record.contentsHash
}

function hashRecord(record: NodeRecord): void {
  if (record.nameHash !== 0) return
  const { name, address, port, metaBytes, versions } = record
  const nameHash = hashBytes(0x811c9dc5, name.bytes)
  let hash = hashBytes(Math.imul(nameHash, 0x9e3779b1), address)
  hash = Math.imul(hash ^ port, 0x01000193)
  hash = hashBytes(hash, metaBytes)
  record.contentsHash = mix(hashBytes(hash, versions), 0)
  record.nameHash = mix(nameHash, 0) || 1
}

function hashBytes(start: number, bytes: Uint8Array): number {
  let hash = start
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193)
  return Math.imul(hash ^ bytes.length, 0x01000193)
}

/**
 * Scrambles 32 bits, with a different permutation for each state. Each input bit affects all output
 * bits.
 */
function mix(value: number, state: number): number {
  let hash = Math.imul(value ^ Math.imul(state + 1, 0x9e3779b1), 0x21f0aaad)
  hash = Math.imul(hash ^ (hash >>> 15), 0x735a2d97)
  return hash ^ (hash >>> 15)
}
