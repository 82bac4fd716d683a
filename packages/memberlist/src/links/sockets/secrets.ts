import { isSealing, type PacketSecurity } from '../../wire/packet-security.ts'
import { type LinkSecret, linkSecret } from './preamble.ts'

/** The gossip security settings that links also use. */
export type LinkSecurity = Pick<
  PacketSecurity,
  'label' | 'keyring' | 'verifyIncoming' | 'verifyOutgoing'
>

/**
 * Derives the link secrets from the member's current keyring, so that rotating the gossip key
 * rotates them too. As in gossip, a member with a key neither sends nor accepts plaintext, unless
 * it is configured to.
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

  /**
   * The secrets that we try in turn when dialling, since a peer may not have the newest key yet.
   */
  get offered(): readonly LinkSecret[] {
    return isSealing(this.security) ? this.ofKeys() : [this.clear]
  }

  /** Whether a connection that was opened with this key may stay open. */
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
