import { it } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import type { TransportCheck } from '../../src/checks/checks.ts'

/** These take many turns of the event loop, and must end within a limit in real time. */
const TIMED =
  /^(drain (hands over|does so|ends)|packets can be answered|streams (that we closed|hold a writer))/

export function testAll(checks: readonly TransportCheck[]): void {
  for (const { name, run } of checks) {
    it(name, async () => {
      if (TIMED.test(name)) needs('fast event loop')
      await run()
    })
  }
}
