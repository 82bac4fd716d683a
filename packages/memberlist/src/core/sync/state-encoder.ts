import { writePushPullNode } from '../../wire/alive.ts'
import { writePushPullHeader } from '../../wire/push-pull.ts'
import { EMPTY } from '../../wire/span.ts'
import { Writer } from '../../wire/writer.ts'
import type { Core } from '../core.ts'
import type { NodeRecord } from '../table/registry.ts'

/** Typical size of an entry, so that the buffer rarely has to grow. */
const ENTRY_BYTES = 96

export interface StateContents {
  readonly join: boolean
  readonly userState: Uint8Array
  /**
   * A digest for the peer to compare with its table. Without one, the peer sends all its members.
   */
  readonly digest?: Uint8Array
  /** Asks the peer to leave out its user state. */
  readonly isMembersOnly?: boolean
  /**
   * Selects the members to include, among those that may be sent at all (see `isIncluded`).
   * Default: all of them, even members that are dead or have left.
   */
  readonly includes?: (slot: number, record: NodeRecord) => boolean
}

/** Encodes our side of a push/pull. The table is read only when the message is about to be sent. */
export class StateEncoder {
  private readonly core: Core
  private readonly contents: StateContents

  constructor(core: Core, contents: StateContents) {
    this.core = core
    this.contents = contents
  }

  get join(): boolean {
    return this.contents.join
  }

  get isComplete(): boolean {
    return this.contents.includes === undefined
  }

  whole(): Uint8Array {
    return this.inSlices(Number.POSITIVE_INFINITY).next().value ?? EMPTY
  }

  /**
   * Encodes the message, and yields after every `entries` members so that a large table does not
   * block the event loop. The message contains the table as it was at the first step.
   */
  *inSlices(entries: number): Generator<undefined, Uint8Array> {
    const { members } = this.core
    const { userState, join, digest, isMembersOnly } = this.contents
    const records: NodeRecord[] = []
    const incarnations: number[] = []
    const states: number[] = []
    members.forEach((slot, record) => {
      if (!this.isIncluded(slot, record)) return
      records.push(record)
      incarnations.push(members.incarnation(slot))
      states.push(members.state(slot))
    })
    const writer = new Writer(128 + records.length * ENTRY_BYTES + userState.length)
    writePushPullHeader(writer, records.length, userState.length, join, digest, isMembersOnly)
    const write = (from: number, until: number): void => {
      for (let index = from; index < until; index++) {
        const { name, address, port, meta, versions } = records[index]
        const incarnation = incarnations[index]
        writePushPullNode(
          writer,
          name.bytes,
          address,
          port,
          meta,
          incarnation,
          states[index],
          versions,
        )
      }
    }
    for (let from = 0; from < records.length; from += entries) {
      if (from > 0) yield
      write(from, Math.min(records.length, from + entries))
    }
    writer.raw(userState)
    return writer.view()
  }

  private isIncluded(slot: number, record: NodeRecord): boolean {
    const { core, contents } = this
    if (!belongsInState(core, record)) return false
    if (slot === core.self && core.nameHolder !== undefined) return false
    return contents.includes?.(slot, record) ?? true
  }
}

/**
 * Whether push/pulls include this member. Unlike Go, we omit members that never sent their protocol
 * versions. A push/pull would list them with version 0, which makes every receiver reject the whole
 * message. One forged alive message could then stop all push/pulls until that member is forgotten.
 */
export function belongsInState({ rules }: Core, record: NodeRecord): boolean {
  return record.versionsOnWire !== undefined || !rules.beyondGo
}
