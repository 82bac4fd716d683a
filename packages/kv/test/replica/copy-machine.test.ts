import { describe, expect, it } from 'vitest'
import { CopyMachine } from '../../src/replica/copy-machine.ts'

describe('The loss of a source after a finished copy', () => {
  const progress = (oldestEntryAgeMs, lost = []) => ({
    peers: 1,
    awaited: [],
    lost,
    oldestEntryAgeMs,
  })

  it('does not take back the copy of a running cluster', () => {
    const machine = new CopyMachine(6_000)
    machine.update(0, progress(60_000), false)
    expect(machine.update(20, progress(60_020, ['source']), false)).toBe('copied')
  })

  it('interrupts a caller if only another caller, with a shorter search, had finished', () => {
    const machine = new CopyMachine(6_000)
    machine.update(0, progress(100), false, 0)
    expect(machine.update(20, progress(60_000, ['source']), false)).toBe('interrupted')
  })
})
