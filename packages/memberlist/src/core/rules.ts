/**
 * Parts of the protocol that experiments can turn off. The simulator uses this to run the published
 * protocols, and Go's rules, on the same core. Applications have no reason to.
 *
 * What a setting controls is not repeated here: `indirectChecks`, `disableTcpPings`,
 * `userMessageShare`, `reconnectIntervalMs`, the multipliers.
 */
export interface Rules {
  /** Suspect a member first (SWIM, section 4.2). Off: a failed probe means dead. */
  readonly suspicion: boolean
  /** Probe more slowly while our own health is bad, and ask helpers for nacks (Lifeguard, IV-A). */
  readonly localHealthProbe: boolean
  /** Start suspicions with a long time-out that each confirmation shortens (Lifeguard, IV-B). */
  readonly localHealthSuspicion: boolean
  /** Tell a suspected member about the suspicion when pinging it (Lifeguard, IV-C). */
  readonly buddySystem: boolean
  /** Everything that `docs/internals/protocol.md` lists as different from Go's memberlist. */
  readonly beyondGo: boolean
}

export const ourRules: Rules = {
  suspicion: true,
  localHealthProbe: true,
  localHealthSuspicion: true,
  buddySystem: true,
  beyondGo: true,
}

/** Go's memberlist v0.7.0: Lifeguard, without our own additions. */
export const goRules: Rules = { ...ourRules, beyondGo: false }

/** SWIM with suspicion, as in its paper and in memberlist before Lifeguard. */
export const swimRules: Rules = {
  ...goRules,
  localHealthProbe: false,
  localHealthSuspicion: false,
  buddySystem: false,
}
