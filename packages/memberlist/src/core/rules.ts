/**
 * The parts of the protocol that an experiment can turn off. The simulator uses these switches to
 * run the published protocols, and Go's rules, on the same core. Applications do not need them.
 *
 * There is no switch for behaviour that a setting already controls, such as `indirectChecks`,
 * `disableTcpPings`, `userMessageShare`, `reconnectIntervalMs` and the multipliers.
 */
export interface Rules {
  /**
   * Suspect a member before declaring it dead (SWIM, section 4.2). If off, one failed probe is
   * enough.
   */
  readonly suspicion: boolean
  /** Probe more slowly while our own health is bad, and request nacks (Lifeguard, section IV-A). */
  readonly localHealthProbe: boolean
  /** Start suspicions with a long time-out that each confirmation shortens (Lifeguard, IV-B). */
  readonly localHealthSuspicion: boolean
  /** Tell a suspected member about the suspicion when pinging it (Lifeguard, IV-C). */
  readonly buddySystem: boolean
  /**
   * Turns on our changes to the protocol of Go's memberlist, which `docs/internals/protocol.md`
   * describes.
   */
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
