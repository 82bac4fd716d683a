import type { KvWarning } from '@hearsay/kv'
import type { WarningCode } from '@hearsay/memberlist'
import { type Problem, warningLastsMs } from './report.ts'

type Code = WarningCode | `kv-${KvWarning['code'] | 'wire' | 'copy-interrupted'}` | 'data-copy'

/**
 * The warning codes that are left out of the agent's own problems. Any other warning can appear in
 * `doctor`.
 */
const unreported: ReadonlySet<string> = new Set<Code>([
  // These warnings are diagnosed separately.
  ...(['undecryptable', 'no-key', 'plaintext'] as const),
  ...(['label-mismatch', 'label-missing', 'label-unexpected'] as const),
  ...(['name-conflict', 'name-taken', 'udp-blocked'] as const),
  ...(['kv-clock', 'kv-storage', 'kv-wire', 'kv-copy-interrupted', 'data-copy'] as const),
  // These warnings are about a one-off incident, or about another program. They do not indicate a
  // lasting fault in this agent.
  ...(['stalled', 'unknown-type', 'metadata-record'] as const),
])
/**
 * The warning codes that `doctor` treats as definite faults, because they mean that a member cannot
 * take part in the cluster. Other warnings may be intended or temporary.
 */
const certain: ReadonlySet<string> = new Set<Code>(['version'])

const MAX_WARNINGS = 16

export interface Warning {
  readonly code: string
  readonly text: string
  /** The other member that the warning is about, if there is one. */
  readonly member?: string | undefined
}

/**
 * Remembers the warnings that still apply. memberlist repeats most warnings while their cause
 * persists, so a warning expires `warningLastsMs` after it was last seen.
 */
export class RecentWarnings {
  /** The warnings, by code and member. At most `MAX_WARNINGS` are kept. */
  private readonly known = new Map<string, Warning & { since: number; lastAt: number }>()

  add(warning: Warning): void {
    if (unreported.has(warning.code)) return
    const now = performance.now()
    this.expire(now)
    const key = `${warning.code} ${warning.member ?? ''}`
    const since = this.known.get(key)?.since
    if (since === undefined && this.known.size >= MAX_WARNINGS) return
    this.known.set(key, { ...warning, since: since ?? now, lastAt: now })
  }

  problems(): Problem[] {
    const now = performance.now()
    this.expire(now)
    return [...this.known.values()].map(({ code, text, member, since }) => {
      return { code, text, member, sinceMs: now - since, isCertain: certain.has(code) }
    })
  }

  private expire(now: number): void {
    for (const [key, { lastAt }] of this.known) {
      if (now - lastAt > warningLastsMs) this.known.delete(key)
    }
  }
}
