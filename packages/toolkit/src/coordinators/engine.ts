import { systemClock } from '@hearsay/memberlist/internal'
import { HearsayError } from '../common/errors.ts'
import type { CoordinatorConnection, CoordinatorContext } from '../leases/store/coordinator.ts'
import { withDeadline } from './deadline.ts'

const CONNECT_WAIT_MS = 1_900
const SWEEP_INTERVAL_MS = 60_000

/** A failure that waiting cannot fix, such as a wrong password. */
export class SetupError extends HearsayError {
  constructor(message: string) {
    super('ERR_COORDINATOR', message)
  }
}

/** The operations that each built-in coordinator implements. */
export interface Engine extends CoordinatorConnection {
  /** Checks the credentials and permissions. */
  verify(signal: AbortSignal): Promise<unknown>
  /** Deletes expired records that can no longer affect any claim or lease. */
  sweep(signal: AbortSignal): Promise<void>
}

/**
 * Checks the credentials and permissions, and throws if they are wrong. If the server is
 * unavailable or takes longer than `CONNECT_WAIT_MS`, the coordinator starts anyway. It then
 * deletes expired records periodically until it is closed.
 */
export async function startEngine(
  engine: Engine,
  context: CoordinatorContext,
): Promise<CoordinatorConnection> {
  const closing = new AbortController()
  let cancelSweep = (): void => undefined
  const close = (): Promise<void> => {
    closing.abort()
    cancelSweep()
    return engine.close()
  }
  const sweep = async (): Promise<void> => {
    await engine.sweep(closing.signal).catch((error: unknown) => {
      // Warn only about a wrong setup. Claims and lease calls already report an outage.
      if (error instanceof SetupError) context.warn(error.message)
    })
    if (!closing.signal.aborted) sweepAfter(SWEEP_INTERVAL_MS)
  }
  const sweepAfter = (delayMs: number): void => {
    cancelSweep = systemClock.after(delayMs, () => void sweep())
  }
  try {
    await withDeadline(closing.signal, (signal) => engine.verify(signal), CONNECT_WAIT_MS)
    sweepAfter(0)
  } catch (error) {
    if (error instanceof SetupError) {
      await close()
      throw error
    }
    sweepAfter(SWEEP_INTERVAL_MS)
  }
  return { leases: engine.leases, discovery: engine.discovery, registry: engine.registry, close }
}

/** The code and text of an error from a socket or a driver. */
export function failureOf(error: unknown): { code: string; text: string } {
  const given = Object(error) as { code?: string | number; message?: string }
  const code = String(given.code ?? '')
  // Fall back to the code. If connecting fails for all addresses of a host, Node's error has an
  // empty message.
  return { code, text: (given.message || code || String(error)).replace(/\.$/, '') }
}

export function isCertificateError(code: string): boolean {
  return /CERT|UNABLE_TO_VERIFY/.test(code)
}
