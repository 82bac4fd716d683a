import { mock } from 'node:test'
import { vi } from 'vitest'

// Node 20 and 22 warn at the first use that this API is experimental, and a warning fails a test.
const silenced = vi.spyOn(process, 'emitWarning').mockReturnValue()
/** The fake timers of `node:test`. */
export const mockTimers = mock.timers
silenced.mockRestore()
