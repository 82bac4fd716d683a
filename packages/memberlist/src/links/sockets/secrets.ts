import { isSealing, type PacketSecurity } from '../../wire/packet-security.ts'
import { type LinkSecret, linkSecret } from './knock.ts'

/** What links need to know of how the cluster's gossip is secured. */
export type LinkSecurity = Pick<
  PacketSecurity,
  'label' | 'keyring' | 'verifyIncoming' | 'verifyOutgoing'
>

/**
 * The link secrets of a member's keyring as it is now: rotating the gossip key rotates these. As
 * with gossip, who has a key neither sends nor takes anything in the clear, unless it is told to.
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

  /** Those by which a peer may come. */
  get accepted(): readonly LinkSecret[] {
    const { keyring, verifyIncoming } = this.security
    if (keyring === undefined || keyring.size === 0) return [this.clear]
    return verifyIncoming ? this.ofKeys() : [...this.ofKeys(), this.clear]
  }

  /** Those by which we try a peer, one after the other: it may not have the newest key yet. */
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
