import { MemberlistError } from '../../errors.ts'
import { endpointText } from '../../transport/address.ts'
import type { Endpoint, StreamConnection } from '../../transport/transport.ts'
import { Keyring } from '../../wire/keyring.ts'
import { ACK } from '../../wire/message-type.ts'
import { writePing } from '../../wire/ping.ts'
import { EMPTY } from '../../wire/span.ts'
import { StreamRejection } from '../../wire/stream-refusal.ts'
import { Writer } from '../../wire/writer.ts'
import { refusalSentences } from '../events/warnings.ts'
import type { MemberlistNode } from '../node.ts'
import { checkReply, readMessage, writeMessage } from '../streams/framing.ts'
import type { JoinOutcome } from './join.ts'

/** The maximum size of the reply to our test ping. An ack or a refusal is far smaller. */
const MAX_REPLY_BYTES = 4_096

/** Proof that the member at an address has another gossip key or label. */
export interface Mismatch {
  readonly kind: 'key' | 'label'
  readonly address: string
  /**
   * Pings that member again, and resolves with whether the mismatch still exists. Never rejects.
   */
  persists(): Promise<boolean>
}

/**
 * Finds out whether a member refused a join because of its key or label. Never rejects.
 *
 * The join's error is no proof: a web server also answers in plain text, and a proxy without a
 * backend also closes the stream. So this sends pings, which change nothing at the peer. A member
 * answers only pings with its own label. We can guess that label in two cases: the member has
 * connected to us, or it has no label.
 */
export async function findMismatch(
  node: MemberlistNode,
  { resolved: to, error }: JoinOutcome,
): Promise<Mismatch | undefined> {
  if (to === undefined) return undefined
  const address = endpointText(to.host, to.port)
  const own = node.prepared.security.label
  const hasOtherKey = async (): Promise<boolean> => (await ping(node, to, own)) === 'other key'
  // Skip the key check if the join got no reply at all. A member with our label but another key
  // would have replied with an error.
  const answer = error?.data['reason'] === 'empty' ? undefined : await ping(node, to, own)
  if (answer === 'other key') return { kind: 'key', address, persists: hasOtherKey }
  // This member has our label, so a ping with another would make it warn of a false mismatch.
  if (answer === 'ack') return undefined
  for (const label of [...node.exchanges.otherLabels, EMPTY]) {
    if (Buffer.compare(label, own) === 0) continue
    const persists = async (): Promise<boolean> => {
      if ((await ping(node, to, label)) === undefined) return false
      const ifLabelled = own.length === 0 ? 'label-unexpected' : 'label-mismatch'
      const code = label.length === 0 ? 'label-missing' : ifLabelled
      node.warnings.warn(code, `${to.host} ${refusalSentences[code]}.`, to.host, to.port)
      return true
    }
    if (await persists()) return { kind: 'label', address, persists }
  }
  return undefined
}

/** Pings over TCP with the given label. Resolves with undefined if no member answers. */
async function ping(
  { clock, prepared, transport }: MemberlistNode,
  to: Endpoint,
  label: Uint8Array,
): Promise<'ack' | 'other key' | undefined> {
  const timeoutMs = prepared.settings.tcpTimeoutMs
  const security = { ...prepared.security, label }
  // Use a dummy key if we have none. Without a key, `readMessage` rejects a reply as encrypted from
  // its first byte alone, which another protocol could also send. With a key, it requires a
  // complete encrypted message.
  const keyring = security.keyring?.size ? security.keyring : new Keyring([new Uint8Array(16)])
  const lenient = { ...security, keyring, verifyIncoming: false }
  // Every member answers a ping that has no target name.
  const request = new Writer(32)
  writePing(request, 0, EMPTY)
  let replyBytes = 0
  const received = (bytes: number): void => {
    replyBytes += bytes
    if (replyBytes > MAX_REPLY_BYTES) throw new StreamRejection('too-large')
  }
  let stream: StreamConnection | undefined
  try {
    stream = await transport.dial(to, { timeoutMs })
    stream.deadline(timeoutMs)
    await writeMessage(clock, stream, request.take(), security, 'request')
    const reply = await readMessage(clock, stream, lenient, 'reply', received, () => undefined)
    checkReply(reply, ACK, to.host)
    return 'ack'
  } catch (error) {
    return isAboutKey(error) ? 'other key' : undefined
  } finally {
    stream?.destroy()
  }
}

/** Whether the ping failed because one side could not decrypt the other's message. */
function isAboutKey(error: unknown): boolean {
  if (error instanceof StreamRejection) return error.reason === 'undecryptable'
  return error instanceof MemberlistError && /(en|de)crypt/i.test(String(error.data['answer']))
}
