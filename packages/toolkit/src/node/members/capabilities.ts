import { anything } from '../../common/shapes.ts'
import type { MemberState } from './member-state.ts'

interface CapabilityMarker {
  /**
   * The id of the member state entry that announces the capability. It is part of the wire
   * protocol.
   */
  readonly entry: string
  /**
   * The field of that entry that must be true. If this is omitted, it is enough that the entry
   * exists.
   */
  readonly field?: string
}

/**
 * The protocol features that only some releases support. A process announces each one with an entry
 * in the state that it publishes about itself (see `MemberState`). A new capability gets an entry
 * of its own, which the implementing feature sets. Some older capabilities have none, and are
 * inferred from an unrelated entry that first appeared in the same release.
 */
const CAPABILITIES = {
  // Since 0.2.
  /** The member runs singletons under a lease, and fetches claims from its peers. */
  leases: { entry: 'lease-store' },
  /**
   * The member answers when asked whether it is leaving too. A leaving process asks this after it
   * has handed over its maps.
   */
  mapStays: { entry: 'lease-store' },
  /**
   * The member accepts rate-limit requests in binary batches. When keys change owners, it also
   * announces how far it has got with handing over their counters.
   */
  limiterBatches: { entry: 'limiter' },

  // Since 0.3.
  /** The member takes part in the leader-based lease protocol. */
  epochs: { entry: 'lease-epochs' },
  /**
   * When keys change owners, the member asks its peers whether they have handed over their
   * rate-limit counters. It also answers that question.
   */
  limiterAsks: { entry: 'limiter-asks' },

  // Since 0.4.
  /** Like `limiterBatches` (binary batches of requests), but for NestJS's throttler. */
  throttlingBatches: { entry: 'throttling' },
  /**
   * The member asks its peers whether they have handed over the counters of NestJS's throttler. It
   * also answers that question.
   */
  throttlingAsks: { entry: 'throttling-asks' },
  /**
   * The member makes a test claim on request, which shows whether two processes use the same lease
   * store.
   */
  storeTrials: { entry: 'store-identity', field: 'answersTrials' },

  // Since 0.5.
  /**
   * The member acknowledges write notices, and sends its maps on request. A write notice is a
   * packet that says "you are missing some of my map writes". See `SharedWrites`.
   */
  writeNotices: { entry: 'write-notices' },

  // Since 0.6.
  /**
   * The member remembers rate-limit counts even for keys that other processes own. It exchanges
   * these counts with its peers.
   */
  limiterRemembers: { entry: 'remembers-limiter' },
  /** Like `limiterRemembers` (keeping counts for others' keys), but for NestJS's throttler. */
  throttlingRemembers: { entry: 'remembers-throttling' },

  // Since 0.7.
  /**
   * The member understands rate-limit `take` requests that carry a timestamp from the sender's
   * logical clock.
   */
  limiterNumbers: { entry: 'numbers-limiter' },
} as const satisfies Record<string, CapabilityMarker>

export type Capability = keyof typeof CAPABILITIES

/**
 * Reports which protocol features another process supports. Always ask this class instead of
 * inferring support in some other way.
 */
export class Capabilities {
  private readonly state: MemberState

  constructor(state: MemberState) {
    this.state = state
  }

  /**
   * Announces that this process supports a capability. Use it only for a capability that has its
   * own member state entry.
   */
  announce(capability: Capability): void {
    this.state.set(CAPABILITIES[capability].entry, true)
  }

  /**
   * Whether the member supports the capability. Returns false until the state entry that announces
   * the capability has arrived.
   */
  has(member: string, capability: Capability): boolean {
    const { entry, field }: CapabilityMarker = CAPABILITIES[capability]
    const value = this.state.get(member, entry)
    if (field === undefined) return value !== undefined
    return (value as Record<string, unknown> | null | undefined)?.[field] === true
  }

  /**
   * Whether the member is known not to support the capability. Unlike `!has`, this is false until
   * the member's whole state has arrived.
   */
  lacks(member: string, capability: Capability): boolean {
    return this.state.instanceOf(member) !== undefined && !this.has(member, capability)
  }

  /** Calls the listener when the answer of `has` may have changed for any member. */
  watch(capability: Capability, listener: () => void): void {
    this.state.watch(CAPABILITIES[capability].entry, anything, listener)
  }
}
