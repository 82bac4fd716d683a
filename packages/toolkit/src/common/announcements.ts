// Nothing in this release reads these announcements. A process of 0.14 looks for them, and treats a
// peer without them as an older release, with which it takes a slower or less safe path. They can
// go once 0.14 is no longer the release from which a rolling deploy has to work.

const ENTRIES = {
  maps: ['write-notices'],
  limiter: ['limiter-asks', 'remembers-limiter', 'numbers-limiter'],
  throttling: ['throttling-asks', 'remembers-throttling', 'numbers-limiter'],
} as const

/** Goes into the member state entry `store-identity`. */
export const STORE_IDENTITY_FOR_0_14 = { answersTrials: true } as const

/** Ends every instance id in PostgreSQL's member table. */
export const INSTANCE_SUFFIX_FOR_0_14 = '+fences'

/** Call this once the feature has registered its request handlers. */
export function announceFor014(
  state: { set(id: string, value: true): void },
  feature: keyof typeof ENTRIES,
): void {
  for (const entry of ENTRIES[feature]) state.set(entry, true)
}
