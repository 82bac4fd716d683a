import { HAS_LABEL } from './message-type.ts'
import type { RejectionReason } from './rejection.ts'

// labelled = f4 length u8 (1 to 255) label rest
//
// A label separates clusters that can reach each other. It is no secret.

export function labelOverhead(label: Uint8Array): number {
  return label.length === 0 ? 0 : 2 + label.length
}

/** Writes the header of a label, which must not be empty. Returns the position after it. */
export function writeLabel(label: Uint8Array, target: Uint8Array, offset: number): number {
  if (label.length > 255) throw new RangeError(`A label may have 255 bytes, not ${label.length}.`)
  target[offset] = HAS_LABEL
  target[offset + 1] = label.length
  target.set(label, offset + 2)
  return offset + 2 + label.length
}

/** A copy of the label in the complete header at the beginning of `bytes`. */
export function readLabel(bytes: Uint8Array): Uint8Array {
  return Uint8Array.from(bytes.subarray(2, 2 + bytes[1]))
}

export interface LabelExpectation {
  readonly label: Uint8Array
  /**
   * Set if a proxy in front of us removes labels. Incoming packets and streams must then have no
   * label. They are treated as if they had our label.
   */
  readonly skipInboundLabelCheck: boolean
}

/**
 * Checks the label header at `start`. Returns its length, which is 0 without a label, or the reason
 * for rejecting it. 'truncated' tells a stream to wait for more bytes. For a packet, it means the
 * same as 'label-malformed'.
 */
export function checkLabel(
  bytes: Uint8Array,
  start: number,
  end: number,
  expected: LabelExpectation,
): number | RejectionReason {
  if (start === end) return 'empty'
  const { label } = expected
  if (bytes[start] !== HAS_LABEL) {
    return label.length > 0 && !expected.skipInboundLabelCheck ? 'label-missing' : 0
  }
  if (end - start < 2) return 'truncated'
  const length = bytes[start + 1]
  if (length === 0) return 'label-malformed'
  if (end - start < 2 + length) return 'truncated'
  if (label.length === 0 || expected.skipInboundLabelCheck) return 'label-unexpected'
  if (length !== label.length) return 'label-mismatch'
  for (let index = 0; index < length; index++) {
    if (bytes[start + 2 + index] !== label[index]) return 'label-mismatch'
  }
  return 2 + length
}
