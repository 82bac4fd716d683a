// Two features, flooded on real processes. flood.slow.suite.ts has the others, and the adapters.
import { expect, it } from 'vitest'
import { slowIt } from '../../support/variants.ts'
import { floodBeyondLimit, flooded, start, survivesFlood } from './flood.ts'

it.each(flooded(false))(
  '%s survive a local flood and a flood from a peer with a larger heap, and recover',
  survivesFlood,
)

slowIt(
  'the flood test detects a heap overflow when the memory limits for locks are removed',
  async () => {
    const { small } = await start('locks')
    await small.call('removeCaps')
    await expect(floodBeyondLimit(small)).rejects.toThrow(/SIGABRT|heap/)
  },
)
