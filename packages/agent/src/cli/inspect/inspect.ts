import { bytesFromText, EMPTY, Keyring } from '@hearsay/memberlist/wire'
import { attempt, type Channel, type Inspection } from './inspection.ts'
import { inspectPacket } from './packet.ts'
import { inspectStream } from './stream.ts'

export interface InspectOptions {
  readonly channel?: Channel | undefined
  /** Keys to try. A `Keyring` can be used for several inputs. */
  readonly keys?: Keyring | readonly Uint8Array[] | undefined
  /**
   * The cluster's label, which encryption authenticates. It is needed if the bytes do not begin with
   * it: in replies on streams, and behind a proxy that removes labels.
   */
  readonly label?: string | undefined
}

/**
 * Shows what is in bytes taken from the network: the layers around the messages, and the messages as
 * plain objects. Bytes never make it throw: what does not decode becomes a message of type `error`.
 *
 * @throws MemberlistError ERR_KEY: a key of another length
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
