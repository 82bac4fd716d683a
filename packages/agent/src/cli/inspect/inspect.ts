import { bytesFromText, EMPTY, Keyring } from '@hearsay/memberlist/wire'
import { attempt, type Channel, type Inspection } from './inspection.ts'
import { inspectPacket } from './packet.ts'
import { inspectStream } from './stream.ts'

export interface InspectOptions {
  readonly channel?: Channel | undefined
  /** The gossip keys to try for decryption. A `Keyring` can be reused for several inputs. */
  readonly keys?: Keyring | readonly Uint8Array[] | undefined
  /**
   * The cluster's label, which is needed for decryption because it is authenticated data. Pass it
   * if the bytes do not start with the label, as in stream replies, or behind a proxy that removes
   * labels.
   */
  readonly label?: string | undefined
}

/**
 * Decodes captured network bytes into their layers (label, encryption and so on) and their
 * messages, as plain objects. Invalid bytes never cause an exception: they produce a message of
 * type `error`.
 *
 * @throws MemberlistError ERR_KEY if a key has an invalid length
 */
export function inspect(bytes: Uint8Array, options: InspectOptions = {}): Inspection {
  const { channel = 'packet', keys = [], label } = options
  const keyring = keys instanceof Keyring ? keys : new Keyring(keys)
  const found: Inspection = { channel, layers: [], messages: [] }
  const { layers, messages } = found
  const context = { keyring, label: label === undefined ? EMPTY : bytesFromText(label), layers }
  attempt(messages, () => {
    if (channel === 'packet') inspectPacket(context, bytes, messages)
    else messages.push(inspectStream(context, bytes, channel))
  })
  return found
}
