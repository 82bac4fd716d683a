/** The parts of the agent's answers that the page uses. */

export const memberStates = ['alive', 'suspect', 'failed', 'left'] as const
export type MemberState = (typeof memberStates)[number]

/** Bytes, as text if they are printable. */
export type Bytes = { readonly text: string } | { readonly base64: string }

export interface Versions {
  readonly min: number
  readonly max: number
  readonly current: number
}

export interface Suspicion {
  /** The members that suspect it. */
  readonly from: readonly string[]
  /** ISO time, by the agent's clock. */
  readonly deadline: string
  readonly remainingMs?: number | undefined
  readonly confirmations?: number | undefined
  /** The deadline by this browser's clock, added when the answer came in. */
  readonly deadlineAt?: number | undefined
}

export interface Member {
  readonly name: string
  readonly host: string
  readonly port: number
  readonly state: MemberState
  readonly incarnation: number
  readonly meta: Bytes
  readonly protocol: Versions
  readonly delegate: Versions
  readonly local: boolean
  /** When the state last changed, as seen by the agent. ISO time. */
  readonly since?: string | undefined
  /** For a failed member: who last heard from it, and when. */
  readonly lastSeenBy?: string | undefined
  readonly lastSeen?: string | undefined
  readonly roundTripMs?: number | undefined
  readonly suspicion?: Suspicion | undefined
}

/** An object of the event stream. The agent's OpenAPI says which `event` has which fields. */
export interface AgentEvent {
  readonly time: string
  readonly event: string
  readonly member?: Member | undefined
  readonly [field: string]: unknown
}

/** Which members have a traced write, and since when. */
export interface Spread {
  readonly version: string
  readonly key: string
  readonly startedAt?: string | undefined
  readonly members: readonly { readonly name: string; readonly afterMs: number }[]
  readonly missing: readonly string[]
}

export type Column = readonly (number | null)[]

/** The agent's last 15 minutes. Each column has one entry for each interval. */
export interface History {
  readonly intervalMs: number
  readonly columns: { readonly time: readonly number[] } & Readonly<Record<string, Column>>
}

export interface KeyEntry {
  readonly key: string
  readonly version: string
  readonly origin: string
  readonly bytes: number
  readonly modifiedAt: string
  readonly expiresAt?: string | undefined
}

export interface KeyPage {
  readonly entries: readonly KeyEntry[]
  /** Pass this as `after` to get the next page. Missing on the last page. */
  readonly next?: string | undefined
}

export interface GossipKey {
  readonly id: string
  readonly bytes: number
  readonly primary: boolean
}

/** What is wrong, and what to do. */
export interface Verdict {
  readonly code: string
  readonly text: string
  readonly members: readonly string[]
  /** The lock, object or job that it is about. */
  readonly subject?: string | undefined
  readonly since?: string | undefined
  readonly why: string
  readonly agree: number
  readonly of: number
  readonly steps: readonly { readonly text: string; readonly command?: string | undefined }[]
}

type ByObserver<Thing> = Readonly<Record<string, Readonly<Record<string, Thing>>>>

/** Who sees whom. Members that did not answer are not among the observers. */
export interface View {
  readonly members: readonly string[]
  /** By observer: the members that it does not see as alive. */
  readonly sees: ByObserver<{
    readonly state: 'suspect' | 'failed' | 'left' | 'never'
    readonly sinceMs: number
    readonly heardMs?: number | undefined
  }>
  readonly roundTrips: ByObserver<number>
  /** The address of each agent's page, by name. */
  readonly http?: Readonly<Record<string, string>> | undefined
  readonly verdicts: readonly Verdict[]
}

/** Changes of members in the last hour, as the others saw them, oldest first. */
export interface Changes {
  readonly startedAt: string
  readonly changes: readonly {
    readonly time: string
    readonly observer: string
    readonly member: string
    readonly state: 'alive' | 'suspect' | 'failed' | 'left'
    readonly by?: string | undefined
  }[]
}

/** Who publishes and who subscribes. The data of `incomplete` members is missing or partial. */
export interface Topics {
  readonly topics: readonly {
    readonly name: string
    readonly publishers: readonly { readonly member: string; readonly messages: number }[]
    readonly subscribers: readonly string[]
    readonly gaps: number
  }[]
  readonly incomplete: readonly string[]
}

/** Open connections between members, as each end sees them. */
export interface Links {
  readonly links: readonly {
    readonly member: string
    readonly peer: string
    readonly openMs: number
    readonly roundTripMs: number
    readonly waitingBytes: number
  }[]
}

/** Who handles which requests, and where singletons run. */
export interface Owners {
  readonly handlers: readonly { readonly name: string; readonly members: readonly string[] }[]
  readonly singletons: readonly {
    readonly name: string
    readonly runsAt: readonly string[]
    readonly waitsAt: readonly string[]
  }[]
}

export interface JobRun {
  readonly scheduledAt: string
  readonly member: string
  readonly durationMs: number | null
  readonly outcome: 'running' | 'done' | 'failed' | 'undecided' | 'lost'
}

export interface Held {
  readonly name: string
  readonly holder: string | null
  readonly heldMs: number
}

/** What the application's processes hold, the longest held first, and the last runs of its jobs. */
export interface Overview {
  readonly locks: readonly (Held & { readonly token: string | null; readonly waiting: number })[]
  readonly singletons: readonly (Held & { readonly failedStarts: number })[]
  readonly jobs: readonly { readonly name: string; readonly runs: readonly JobRun[] }[]
  readonly objects: readonly {
    readonly type: string
    readonly id: string
    readonly member: string
    readonly queued: number
    readonly runningMs: number
    readonly stuck: boolean
  }[]
  readonly silent: readonly string[]
  readonly truncated: readonly ('locks' | 'singletons' | 'jobs' | 'objects')[]
}
