import { TestRunner } from 'vitest'

/** macOS answers only at 127.0.0.1; Linux and Windows answer at all of 127.0.0.0/8. */
export const hasManyLoopbackAddresses = process.platform !== 'darwin'

/** Windows cannot pause a process or ask it to end: every signal kills it, or is refused. */
export const hasSignals = process.platform !== 'win32'

/** Skips the rest of the running test on a system without signals. */
export function needsSignals(): void {
  if (!hasSignals) TestRunner.getCurrentTest().context.skip('Windows has no signals')
}
