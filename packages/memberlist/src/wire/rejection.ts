/**
 * Why bytes from the network were refused. The list is complete: each reason has a counter
 * (`rejected` in the statistics), and appears in the diagnostics channel
 * `hearsay:memberlist:rejected`.
 */
export const rejectionReasons = [
  /** The packet, stream or message is empty. */
  'empty',
  /** The input is shorter than its own length fields claim. */
  'truncated',
  /**
   * The msgpack has a wrong encoding, a wrong type, too many values or too much nesting. This also
   * covers a user message whose sender name is too long, and an invalid frame of a TCP transport.
   */
  'malformed',
  /** A number is outside the range of its field. */
  'out-of-range',
  /** The message type is unknown, or is not allowed on this channel (packet or stream). */
  'unknown-type',
  /** The label header is truncated or empty. */
  'label-malformed',
  /** We have a label, and the input has none. */
  'label-missing',
  /** The input has a different label from ours. */
  'label-mismatch',
  /** The input has a label, and we expect none. */
  'label-unexpected',
  /** The input is plaintext, and we require encryption. */
  'plaintext',
  /** The input is encrypted, and we have no key. */
  'no-key',
  /** The input was encrypted with a key that we do not have, or was tampered with. */
  'undecryptable',
  /** The encryption version is unknown. */
  'encryption-version',
  /** The input was decrypted, but its padding is invalid. */
  'padding',
  /** The checksum does not match. */
  'checksum',
  /** The compression algorithm is unknown, or the compressed data is corrupt. */
  'compression',
  /** The input exceeds its size limit. */
  'too-large',
  /** Compound, compressed or encrypted layers are nested too deeply. */
  'nested',
  /** An ack or nack matches no pending ping. */
  'unexpected-ack',
  /**
   * A ping is addressed to another member's name, or to our name while another process holds it.
   */
  'wrong-name',
  /**
   * A member's protocol versions are invalid, or do not overlap with the cluster's. This also
   * covers a frame with an unknown version in Alertmanager's TLS transport.
   */
  'version',
  /** The address of a member or of a message's sender is not in the allow list. */
  'address-not-allowed',
  /**
   * A message has an invalid member name or address or too much metadata, or announces a new member
   * with incarnation 0.
   */
  'bad-member',
  /** A known member's name is claimed from another address. */
  'name-conflict',
  /** A new member, or a member's new address, does not answer our pings. */
  'unanswered',
  /** An incarnation is further ahead than a real restart can explain. */
  'incarnation-jump',
  /** The application's hook refused the member or the merge. */
  'vetoed',
  /** One of our queues or tables was full, or we had no capacity for a stream. */
  'overload',
] as const

export type RejectionReason = (typeof rejectionReasons)[number]
