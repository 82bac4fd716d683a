import type { Reader, RejectionReason } from '@hearsay/memberlist/wire'

/** Thrown where bytes do not decode. `attempt` makes a message of it. */
export class Undecodable extends Error {
  readonly reason: RejectionReason
  readonly offset: number

  constructor(reason: RejectionReason, offset: number) {
    super(reason)
    this.reason = reason
    this.offset = offset
  }
}

/** Reads a struct into its view. @throws Undecodable */
export function read<View>(
  reader: Reader,
  view: View,
  decode: (reader: Reader, view: View) => boolean,
): View {
  if (decode(reader, view)) return view
  throw new Undecodable(reader.failure ?? 'malformed', reader.failureOffset)
}
