import type { Reader, RejectionReason } from '@hearsay/memberlist/wire'

/** Thrown when bytes cannot be decoded. `attempt` turns it into a message of type `error`. */
export class Undecodable extends Error {
  readonly reason: RejectionReason
  readonly offset: number

  constructor(reason: RejectionReason, offset: number) {
    super(reason)
    this.reason = reason
    this.offset = offset
  }
}

/**
 * Decodes a struct into `view` and returns that view.
 * @throws Undecodable
 */
export function read<View>(
  reader: Reader,
  view: View,
  decode: (reader: Reader, view: View) => boolean,
): View {
  if (decode(reader, view)) return view
  throw new Undecodable(reader.failure ?? 'malformed', reader.failureOffset)
}
