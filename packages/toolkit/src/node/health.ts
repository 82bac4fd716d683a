import { Emitter } from '../common/emitter.ts'

export type HealthStatus = 'joining' | 'healthy' | 'degraded' | 'leaving'

export interface HealthReason {
  readonly code: string
  /** Says what is wrong and what to do. */
  readonly message: string
}

export interface Health {
  /** False only while the process is joining or leaving. Use it for a readiness check. */
  readonly ready: boolean
  readonly status: HealthStatus
  readonly reasons: readonly HealthReason[]
}

export type Phase = 'joining' | 'ready' | 'leaving'

export function healthOf(phase: Phase, found: readonly HealthReason[]): Health {
  const reasons = causeFirst(found)
  if (phase !== 'ready') return { ready: false, status: phase, reasons }
  return { ready: true, status: reasons.length > 0 ? 'degraded' : 'healthy', reasons }
}

/**
 * Puts a name conflict first, and drops the `link-unreachable` reasons that it causes. Members
 * refuse links from a process with a duplicate name, and that process cannot distinguish this from
 * a closed port.
 */
function causeFirst(reasons: readonly HealthReason[]): readonly HealthReason[] {
  const conflict = reasons.find(({ code }) => code === 'name-conflict')
  if (conflict === undefined) return reasons
  const others = reasons.filter((each) => each !== conflict && each.code !== 'link-unreachable')
  return [conflict, ...others]
}

/** Emits the health whenever its status or its reason codes change. */
export class HealthChanges extends Emitter<[health: Health]> {
  private previous = ''

  update(health: Health): void {
    const summary = [health.status, ...health.reasons.map(({ code }) => code)].join()
    if (summary === this.previous) return
    this.previous = summary
    this.emit(health)
  }
}

/**
 * Formats up to three names and counts the rest, so that messages stay short in a large cluster.
 */
export function listNames(names: readonly string[]): string {
  const shown = names.slice(0, 3).join(', ')
  return names.length > 3 ? `${shown} and ${names.length - 3} more` : shown
}
