import { closeSync, openSync } from 'node:fs'
import type { Server } from 'node:net'
import { devNull } from 'node:os'
import type { TransportCounters } from './counters.ts'
import { systemCode } from './errors.ts'
import { localFailure } from './local-failure.ts'

/** A listener with fewer open connections is in no burst, and is spared the test for descriptors. */
const MANY_CONNECTIONS = 32

/** Returns the system's error if this process cannot get a file descriptor now. */
export function descriptorError(): unknown {
  try {
    closeSync(openSync(devNull, 'r'))
  } catch (error) {
    if (localFailure(systemCode(error)) !== undefined) return error
  }
  return undefined
}

/**
 * Counts and reports the times when a listener cannot accept connections. Without a free descriptor,
 * Node closes all waiting connections and emits no error. So during a burst, each accepted
 * connection is followed by a test of whether it took the last descriptor.
 */
export function reportAcceptErrors(
  server: Server,
  counters: TransportCounters,
  warn: (text: string) => void,
): void {
  const report = (error: unknown): void => {
    if (error === undefined) return
    counters.acceptErrors++
    const code = systemCode(error)
    const cause = localFailure(code) ?? `The system reports ${code}.`
    warn(`Incoming connections may be lost, with their messages. ${cause}`)
  }
  const test = (_error: Error | null, open: number): void => {
    if (open >= MANY_CONNECTIONS) report(descriptorError())
  }
  server.on('error', report).on('connection', () => server.getConnections(test))
}
