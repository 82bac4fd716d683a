import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../support/index.ts'

export const PATIENCE_MS = 300_000

/** Like `until`, for what Kubernetes does: that takes long, and each look starts a kubectl. */
export function patiently<Found>(
  what: string,
  find: () => Promise<Found | false | undefined | ''>,
): Promise<Found> {
  return until(what, async () => (await find()) || sleep(2_000, false as const), PATIENCE_MS)
}
