import { Durations } from './durations.ts'

/** The answered requests of one route. */
export class RequestCounts {
  readonly byStatus = new Map<number, number>()
  readonly durations = new Durations()

  add(status: number, durationMs: number): void {
    this.byStatus.set(status, (this.byStatus.get(status) ?? 0) + 1)
    this.durations.observe(durationMs)
  }
}
