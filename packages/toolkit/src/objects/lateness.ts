/** Predicts whether a call that has waited would end too late, from how long its method last took. */
export class Lateness {
  /** The last two durations of each method, since one slow call says nothing about the next. */
  private readonly durations = new Map<string, readonly [number, number]>()

  record(method: string, durationMs: number): void {
    this.durations.set(method, [this.durations.get(method)?.[1] ?? 0, durationMs])
  }

  isLate(method: string, leftMs: number): boolean {
    return Math.min(...(this.durations.get(method) ?? [0])) > leftMs
  }
}
