import { isSealing, type PacketSecurity } from '../../wire/packet-security.ts'
import { type LinkSecret, linkSecret } from './preamble.ts'

/** What links need to know of how the cluster's gossip is secured. */
export type LinkSecurity = Pick<
  PacketSecurity,
  'label' | 'keyring' | 'verifyIncoming' | 'verifyOutgoing'
>

/**
 * The link secrets of a member's keyring as it is now: rotating the gossip key rotates these. As
 * with gossip, a member with a key neither sends nor accepts plain text, unless it is configured to.
 */
export class LinkSecrets {
  private readonly security: LinkSecurity
  private keys: unknown
  private known: readonly LinkSecret[] = []
  private readonly clear: LinkSecret

  constructor(security: LinkSecurity) {
    this.security = security
    this.clear = linkSecret(undefined, security.label)
  }

  /** The secrets with which a peer may connect. */
  get accepted(): readonly LinkSecret[] {
    const { keyring, verifyIncoming } = this.security
    if (keyring === undefined || keyring.size === 0) return [this.clear]
    return verifyIncoming ? this.ofKeys() : [...this.ofKeys(), this.clear]
  }

  /** The secrets that we try in turn, since a peer may not have the newest key yet. */
  get offered(): readonly LinkSecret[] {
    return isSealing(this.security) ? this.ofKeys() : [this.clear]
  }

  /** Whether a connection that was opened by this key may stay. */
  isGood(keyId: string): boolean {
    return [...this.accepted, ...this.offered].some((each) => each.keyId.toString('hex') === keyId)
  }

  private ofKeys(): readonly LinkSecret[] {
    const { keyring, label } = this.security
    if (keyring === undefined) return []
    if (this.keys !== keyring.prepared) {
      this.keys = keyring.prepared
      this.known = keyring.keys.map((key) => linkSecret(key, label))
    }
    return this.known
  }
}
