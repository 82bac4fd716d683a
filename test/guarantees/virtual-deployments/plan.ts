import type { Cause } from '../../../packages/toolkit/src/node/lifecycle/phases.ts'

export const DEFAULT_LEASE_MS = 8_000
export const SHORTEST_LEASE_MS = 6_000

/**
 * What decides a process's claims and leases: the stand-in for the default file, a coordinator that
 * its options name, or the vote of the last release, which that process then runs.
 */
export type Store = 'default' | 'named' | 'vote'

/** A change of the deployment and faults, which overlap. Afterwards the cluster must recover. */
export interface Episode {
  readonly change?: string
  readonly faults: readonly string[]
  /** One of `situations.ts`, for a pinned plan. */
  readonly situation?: string
  /** Busy workers replace the usual load, and their processes stop in these ways in turn. */
  readonly workerStops?: readonly Cause[]
}

/** What a seed decides before anything runs. */
export interface Plan {
  /** How many processes start. */
  readonly size: number
  /** How many of those run on each host. Default: one. */
  readonly workers?: readonly number[]
  /** Discovery never drops a host, as with a fixed list in `join`. */
  readonly listsDeadHosts?: boolean
  /** The most processes that ever run at once. */
  readonly most: number
  /** More than half of `most`, or 1, which leaves the option out. */
  readonly minimum: number
  /** Which processes run the last release on the named coordinator: those of the cold start, the later ones, or some of both. */
  readonly lastRelease?: 'first' | 'later' | 'every second'
  /** The store of the first processes. An episode can move the cluster to another. */
  readonly store: Store
  /** The processes take these values of `leaseMs` in turn. */
  readonly leasesMs: readonly number[]
  /** In addition to the millisecond of a LAN. */
  readonly roundTripMs: number
  /** Every so many processes are behind a slow line, which all their connections share. */
  readonly line?: { readonly kbitPerPeer: number; readonly queueMs: number; readonly every: number }
  readonly dnsLagMs: number
  /** How long DNS fails at the cold start. */
  readonly dnsOutageMs: number
  readonly hasKey: boolean
  /** The option `thread` of every process. Default: true. */
  readonly thread?: boolean
  readonly hasWrongClocks: boolean
  /** What a replacement keeps: nothing in a Deployment, the name in a StatefulSet, both on a VM. */
  readonly keeps: 'nothing' | 'name' | 'name and address'
  /** The checkers that run, each with its load. */
  readonly checkers: readonly string[]
  readonly episodes: readonly Episode[]
}
