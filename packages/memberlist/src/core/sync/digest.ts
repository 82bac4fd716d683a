import { limits } from '../../limits.ts'
import { EMPTY, type Span } from '../../wire/span.ts'
import type { Core } from '../core.ts'
import type { NodeRecord } from '../table/registry.ts'
import { belongsInState } from './state-encoder.ts'

/** Two sums of 32 bits for each part, little endian. */
const PART_BYTES = 8
/** Few are sent for a part that differs, and the digest stays short. */
const MEMBERS_IN_PART = 16

/**
 * A short summary of the member table, by which two members find out where their tables differ:
 *
 *   part     the members whose name hash has the same low bits; the number of parts is a power of two
 *   digest   for each part two sums over its members, of a hash of everything that a push/pull says about them
 *
 * The order of the members does not matter. A single difference within a part always shows, since a
 * member's hash is a permutation of its incarnation and of its state. Dead and left members are
 * left out: each table forgets them at another time. If a peer holds one of them for alive, the
 * digests differ anyway.
 *
 * The digest does not protect against a peer that lies: such a peer can lie in its messages as
 * well.
 */
export class Digest {
  private readonly core: Core
  private bytes: Uint8Array = EMPTY
  /** Version of the table that `bytes` was made from. */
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

  /** The digest of the current table. Do not change it; it may be kept. */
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

  /** Takes over the digest of a table that ours is now a copy of. */
  copyFrom(other: Digest): void {
    this.bytes = other.of(other.parts)
    this.version = this.core.members.version
  }
}

/** The number of parts in a peer's digest. 0: it sent none, or one that we cannot compare. */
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

/** @param parts a power of two */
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

/** A permutation of 32 bits for each state: every bit of the result depends on all of them. */
function mix(value: number, state: number): number {
  let hash = Math.imul(value ^ Math.imul(state + 1, 0x9e3779b1), 0x21f0aaad)
  hash = Math.imul(hash ^ (hash >>> 15), 0x735a2d97)
  return hash ^ (hash >>> 15)
}
