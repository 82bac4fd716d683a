import { MemberlistError } from '@hearsay/memberlist'
import { systemClock, wasTurnedAway, within } from '@hearsay/memberlist/internal'
import { addressText } from '../../configuration/address.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import type { Reachability, Target } from './port-probe.ts'

/**
 * The timeout for each step: reading the member's list, joining the member, and trying other
 * labels.
 */
const stepMs = 1_500

const otherKeyReasons: readonly unknown[] = ['undecryptable', 'no-key', 'plaintext']

/**
 * Tries to join a missing member whose port is open, and finds out why that fails. If only its
 * network connection was cut, the join brings the member back into the cluster. Never rejects.
 */
export async function handshake(
  { internal }: Pick<AgentMemberlist, 'internal'>,
  target: Target,
): Promise<Reachability> {
  try {
    return (await internal.reconnect(target, stepMs)) ? 'answers' : 'open'
  } catch (error) {
    if (!(error instanceof MemberlistError)) return 'open'
    if (error.data['reason'] === 'CERT_HAS_EXPIRED') return 'expired'
    const keyFault = keyFaultOf(error)
    if (keyFault !== undefined) return keyFault
    // A member with another label closes the connection without a word.
    const address = addressText(target.host, target.port)
    const outcome = { address, resolved: target, name: target.name, local: false, error }
    if (!wasTurnedAway(outcome)) return 'open'
    const mismatch = await within(systemClock, stepMs, internal.findMismatch(outcome))
    return mismatch ? `other-${mismatch.kind}` : 'open'
  }
}

/** Returns how the gossip keys differ, if that is why a join has failed with this error. */
export function keyFaultOf({ data }: MemberlistError): 'lacks-key' | 'other-key' | undefined {
  // These are the words of Go's memberlist too. We could read them, so we have the member's key.
  if (/no installed keys could decrypt/i.test(String(data['answer']))) return 'lacks-key'
  return otherKeyReasons.includes(data['reason']) ? 'other-key' : undefined
}
