import { anything } from '../../common/shapes.ts'
import type { MemberState } from './member-state.ts'

interface Sign {
  /** The entry of the member state that shows the capability. It is part of the wire. */
  readonly entry: string
  /** The field of that entry which has to be true. Without one, any value will do. */
  readonly field?: string
}

/**
 * What only some releases can do. A new capability gets an entry of its own, which its feature
 * announces. Some older ones are known by an entry that their release set for another purpose.
 */
const CAPABILITIES = {
  // Since 0.2.
  /** It runs singletons under a lease, and pulls claims. */
  leases: { entry: 'lease-store' },
  /** It answers whether it stays, when a leaving process has given it the maps. */
  mapStays: { entry: 'lease-store' },
  /** It counts rate limits in binary batches, and announces how far it has moved them. */
  limiterBatches: { entry: 'limiter' },

  // Since 0.3.
  /** It takes part in the lease protocol that has a leader. */
  epochs: { entry: 'lease-epochs' },
  /** It asks whether another process has moved its rate limits, and answers that. */
  limiterAsks: { entry: 'limiter-asks' },

  // Since 0.4.
  /** As `limiterBatches`, for NestJS's throttler. */
  throttlingBatches: { entry: 'throttling' },
  /** As `limiterAsks`, for NestJS's throttler. */
  throttlingAsks: { entry: 'throttling-asks' },
  /** It claims a key on request, which shows whether two processes share their store. */
  storeTrials: { entry: 'store-identity', field: 'answersTrials' },

  // Since 0.5.
  /** It acknowledges a notice of writes to maps that it lacks, and hands over its maps on request. */
  writeNotices: { entry: 'write-notices' },

  // Since 0.6.
  /** It remembers the counts of keys that others own, and exchanges them with its peers. */
  limiterRemembers: { entry: 'remembers-limiter' },
  /** As `limiterRemembers`, for NestJS's throttler. */
  throttlingRemembers: { entry: 'remembers-throttling' },

  // Since 0.7.
  /** It reads takes that their caller has numbered. */
  limiterNumbers: { entry: 'numbers-limiter' },
} as const satisfies Record<string, Sign>

export type Capability = keyof typeof CAPABILITIES

/** Tells what another process can do. No feature infers that from anything else. */
export class Capabilities {
  private readonly state: MemberState

  constructor(state: MemberState) {
    this.state = state
  }

  /** Announces a capability of this process that has its own entry. */
  announce(capability: Capability): void {
    this.state.set(CAPABILITIES[capability].entry, true)
  }

  /** It is false until the member's state has arrived. */
  has(member: string, capability: Capability): boolean {
    const { entry, field }: Sign = CAPABILITIES[capability]
    const value = this.state.get(member, entry)
    if (field === undefined) return value !== undefined
    return (value as Record<string, unknown> | null | undefined)?.[field] === true
  }

  /** It is false, too, until the member's state has arrived. */
  lacks(member: string, capability: Capability): boolean {
    return this.state.instanceOf(member) !== undefined && !this.has(member, capability)
  }

  /** Calls the listener when the answer of `has` may have changed for any member. */
  watch(capability: Capability, listener: () => void): void {
    this.state.watch(CAPABILITIES[capability].entry, anything, listener)
  }
}
